# Secrets are refreshed as often as by default.
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
address: 127.0.0.1 # the API server connects through the serial port
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
clusterDNS: [10.244.0.1]
clusterDomain: cluster.local
runtimeRequestTimeout: 10m
localStorageCapacityIsolation: false # saves the processor for the pods
