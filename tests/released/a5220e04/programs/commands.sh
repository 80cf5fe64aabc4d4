#!/bin/sh
# Names the flags that release a5220e04 added to `ftq`. At the first unknown one, it ends with an error.
#
# Usage: commands.sh
#
# `ftq` must be on the PATH.
set -eu

# Both commands serve a page until they are stopped, so this only checks that `ftq` knows the flag.
ftq cluster --token --help >/dev/null
ftq page --token --help >/dev/null
