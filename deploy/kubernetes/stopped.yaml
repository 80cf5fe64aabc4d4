# A patch for a restore: each pod keeps its volume, and runs a front end in the place of its node. See docs/operate/containers.md.
spec:
  template:
    spec:
      containers:
        - name: node
          args: ["front", "--listen", "0.0.0.0:7101"]
