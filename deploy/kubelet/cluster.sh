#!/usr/bin/env bash
# Runs COMMAND with a new Kubernetes cluster of one node, from the result of build.sh in DIRECTORY.
#
#   cluster.sh DIRECTORY COMMAND...
#
# COMMAND finds kubectl in its PATH, and "guest", which runs a command on the node. The logs stay in DIRECTORY/run.
#
# The node is a qemu guest without a network device. Emulation is slow, so the control plane runs outside of it.
# One SSH connection over a virtio serial port carries the requests between the API server and the node.
#
# Such a cluster can't test zones, network policies, storage drivers, registries, a company's CA, the Prometheus operator,
# Argo CD, Flux, or the wait after lost volumes.
set -euo pipefail

# In namespaces of their own, the programs reach no network, and end with this script.
if [[ $$ != 1 ]]; then
  exec unshare --net --pid --mount-proc --kill-child "$0" "$@"
fi
trap exit INT TERM

built=$(cd "$1" && pwd)
shift
run=$built/run
node=10.244.0.1
export PATH=$run/bin:$built/conda/bin:$PATH KUBECONFIG=$run/kubeconfig KUBECACHEDIR=$run/cache

# start runs a program in the background.
start() { "$@" &> "$run/$1.log" & }

# await repeats a command until it succeeds, for at most 10 minutes.
await() {
  local deadline=$((SECONDS + 600))
  until "$@" &> "$run/await.log"; do
    if ((SECONDS > deadline)); then
      echo "cluster.sh: timeout: $*: $(cat "$run/await.log"). See the logs in $run" >&2
      exit 1
    fi
    sleep 1
  done
}

# boot starts the guest, whose disk forgets all changes.
boot() {
  start qemu-system-x86_64 -nodefaults -nic none -display none -no-reboot -accel tcg -cpu Westmere -smp 2 -m 8192 \
    -kernel "$built/kernel" -initrd "$built/initrd" -serial stdio \
    -append 'root=/dev/vda rw init=/usr/local/bin/init console=ttyS0 quiet panic=1 tsc=reliable mitigations=off init_on_alloc=0 psi=0 preempt=none highres=off' \
    -drive "if=none,id=disk,format=raw,snapshot=on,file=$built/disk.raw" -device virtio-blk,drive=disk \
    -chardev socket,id=ssh,path=serial,abstract=on,server=on,wait=off -device virtio-serial -device virtserialport,chardev=ssh
}

# control_plane starts it with one administrator, as whom all components act.
control_plane() {
  local token
  token=$(openssl rand -hex 16)
  echo "$token,admin,admin,system:masters" > "$run/tokens.csv"
  openssl genrsa -out "$run/accounts.pem" 2048

  start etcd --data-dir "$run/etcd" --unsafe-no-fsync
  start kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir "$run" --token-auth-file "$run/tokens.csv" \
    --advertise-address $node --service-cluster-ip-range 10.96.0.0/16 --kubelet-preferred-address-types InternalIP \
    --service-account-issuer test --service-account-{key,signing-key}-file="$run/accounts.pem"
  await test -s "$run/apiserver.key"
  {
    kubectl config set-cluster test --server https://127.0.0.1:6443 --tls-server-name kubernetes \
      --certificate-authority "$run/apiserver.crt" --embed-certs
    kubectl config set-credentials admin --token "$token"
    kubectl config set-context test --cluster test --user admin
    kubectl config use-context test
  } > /dev/null
  await kubectl get --raw /readyz

  start kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false --root-ca-file "$run/apiserver.crt"
  start kube-scheduler --kubeconfig "$KUBECONFIG" --leader-elect=false
}

# join connects to the guest, and starts the kubelet there.
join() {
  local options=(-F none -S "$run/ssh" -o BatchMode=yes -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null)
  start ssh "${options[@]}" -M -N -o 'ProxyCommand=socat - ABSTRACT-CONNECT:serial' \
    -R 6443:127.0.0.1:6443 -L $node:10250:127.0.0.1:10250 root@guest
  printf '#!/bin/sh\nexec ssh -F none -S "%s" -o ProxyCommand=false root@guest "$@"\n' "$run/ssh" > "$run/bin/guest"
  chmod +x "$run/bin/guest"

  await guest true
  guest 'cat > /etc/kubernetes/kubeconfig' < "$KUBECONFIG"
  guest start-node > /dev/null
  await kubectl wait node/guest --for condition=Ready
}

# volumes creates a storage class with 20 local volumes. No volume is used twice, so each new claim is empty.
volumes() {
  local class=$1 default=$2 number
  guest "mkdir -p /volumes/$class-{1..20}"
  cat << END
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: $class, annotations: {storageclass.kubernetes.io/is-default-class: "$default"}}
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
END
  for number in {1..20}; do
    cat << END
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: $class-$number}
spec:
  storageClassName: $class
  accessModes: [ReadWriteOnce]
  capacity: {storage: 2Gi}
  local: {path: /volumes/$class-$number}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}}
END
  done
}

rm -rf "$run"
mkdir -p "$run/bin"
ip link set lo up
ip address add $node/32 dev lo

boot
control_plane
join
{ volumes standard true && volumes fast false; } | kubectl create -f - > /dev/null
echo "The cluster is ready after $SECONDS s."

status=0
"$@" || status=$?
guest 'tar -C /var/log -c containerd.log kubelet.log kube-proxy.log coredns.log pods' | tar -C "$run" -x || true
exit $status
