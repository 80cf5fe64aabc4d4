# Five nodes on Kubernetes, and two front ends for HTTP. The first command writes the configuration with a random secret:
#
#   ftq configure --config deploy/kubernetes/cluster.toml ftqueue-1.ftqueue ftqueue-2.ftqueue ftqueue-3.ftqueue ftqueue-4.ftqueue ftqueue-5.ftqueue
#   kubectl create configmap ftqueue-founding --from-literal FTQUEUE_NEVER_FOUND=false
#   kubectl apply --kustomize deploy/kubernetes
#   kubectl rollout status statefulset ftqueue
#   kubectl delete configmap ftqueue-founding
#   kubectl exec -it ftqueue-1 -- /ftq client
#
# `cargo xtask image` builds the image `ftqueue`. Put it where your machines find it, and enter its address under `images`.
resources:
  - cluster.yaml
secretGenerator:
  - name: ftqueue
    files: [cluster.toml]
generatorOptions:
  # The pods refer to the secret by this name.
  disableNameSuffixHash: true
images:
  - name: ftqueue
    newTag: latest
