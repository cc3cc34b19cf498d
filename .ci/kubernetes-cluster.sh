# For .ci/kubernetes: installs the programs of Kubernetes, builds the images, and starts a cluster of one machine.

cache=${XDG_CACHE_HOME:-$HOME/.cache}/flotilla-kubernetes
built=$PWD/target/images
PATH=$cache/programs/bin:$built/bin:$PATH

install_programs() {
  local packages=(containerd runc containernetworking-plugins iptables conntrack iproute2 buildah debootstrap curl jq openssl)
  dpkg -s "${packages[@]}" >/dev/null 2>&1 || { apt-get update -q && apt-get install -y -q --no-install-recommends "${packages[@]}"; }
  [ -x "$cache/programs/bin/kubelet" ] ||
    micromamba create -q -y -p "$cache/programs" --override-channels -c conda-forge kubernetes-{server,node,client}=1.34 etcd coredns
}

builder() { buildah --root "$cache/images" --runroot "$work/buildah" --storage-driver overlay "$@"; }

store_image() { # name, directory
  builder push -q "$1" "docker-archive:$work/$1.tar:localhost/$1:1"
  mv "$work/$1.tar" "$2"
}

build_image() { # name, Dockerfile, directory
  builder build -q --isolation chroot --format docker --pull-never --build-arg JAVA_IMAGE=localhost/java -t "$1" -f "$2" "$3"
  store_image "$1" "$built"
}

is_stale() { # image, sources
  [ ! -e "$built/$1.tar" ] || [ -n "$(find "${@:2}" -newer "$built/$1.tar" -type f -print -quit)" ]
}

# No image is pulled. The base image also serves as the sandbox of the pods, and its options make five JVMs fit two cores.
build_images() {
  local base product=("$cache/java.tar" pom.xml {.,integrations,packaging}/*/{src/main,pom.xml})
  if [ ! -e "$cache/java.tar" ]; then
    debootstrap --variant=minbase bookworm "$work/root"
    cp -rL "$(dirname "$(dirname "$(readlink -f "$(command -v java)")")")" "$work/root/opt/java"
    ln -s /opt/java/bin/java "$work/root/usr/bin"
    rm -rf "$work/root/var/cache/apt"
    base=$(builder from scratch)
    builder add -q "$base" "$work/root" /
    builder config --cmd 'sleep infinity' --env PATH=/usr/local/bin:/usr/sbin:/usr/bin \
      --env JAVA_TOOL_OPTIONS='-Xmx256m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC' "$base"
    builder commit -q --rm "$base" java
    store_image java "$cache"
  fi
  if is_stale flotilla "${product[@]}" flotilla packaging/Dockerfile; then
    mvn -q -B -ntp -Prelease -Dmaven.test.skip=true -Dmaven.javadoc.skip=true -Dmaven.source.skip=true -pl cli -am package
    rm -rf "${built:?}/lib"
    tar -xzf server/target/flotilla-*.tar.gz -C "$built" --strip-components 1 --wildcards '*/bin' '*/lib'
    build_image flotilla packaging/Dockerfile server/target
  fi
  if is_stale app "${product[@]}" examples/ships-log/{pom.xml,Dockerfile,src/main}; then
    mvn -q -B -ntp -Dmaven.test.skip=true -pl integrations/junit -am install
    mvn -q -B -ntp -Dmaven.test.skip=true -f examples/ships-log package
    build_image app examples/ships-log/{Dockerfile,}
  fi
  builder rmi --prune
}

await() { # seconds, command
  local deadline=$((SECONDS + $1))
  until "${@:2}" >"$work/await" 2>&1; do
    [ $SECONDS -lt $deadline ] || { echo "after $1 s still not: ${*:2}: $(tail -n 5 "$work/await")" >&2; return 1; }
    sleep 1
  done
}

daemon() { "$@" >"$logs/$1.log" 2>&1 & }

# The programs write to fixed directories, and the kubelet would change these settings of the kernel for the whole machine.
isolate() {
  local each
  for each in /run /var/lib /var/log; do mount -t tmpfs none $each; done
  for each in vm/{overcommit_memory=1,panic_on_oom=0} kernel/{panic=10,panic_on_oops=1,keys/root_maxkeys=1000000,keys/root_maxbytes=25000000}; do
    echo "${each#*=}" >"/run/${each##*/}"
    [ ! -e "/proc/sys/${each%=*}" ] || mount --bind "/run/${each##*/}" "/proc/sys/${each%=*}"
  done
  mount --make-rshared /
  ip link set lo up
  ip link add pods type bridge
  ip addr add 10.88.0.1/24 dev pods
  ip link set pods up
  ip route add default dev pods
  echo 1 | tee /proc/sys/net/{ipv4/ip_forward,bridge/bridge-nf-call-iptables} >/dev/null
}

start_control_plane() {
  openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=api -addext subjectAltName=IP:10.88.0.1 -keyout "$work/key" -out "$work/crt" 2>/dev/null
  echo 'token,admin,admin,system:masters' >"$work/tokens"
  kubectl config set-cluster test --server https://10.88.0.1:6443 --certificate-authority "$work/crt"
  kubectl config set-credentials admin --token token
  kubectl config set-context test --cluster test --user admin
  kubectl config use-context test
  daemon etcd --data-dir /var/lib/etcd
  daemon kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address 10.88.0.1 --service-cluster-ip-range 10.89.0.0/24 \
    --tls-cert-file "$work/crt" --tls-private-key-file "$work/key" --token-auth-file "$work/tokens" --kubelet-preferred-address-types InternalIP \
    --service-account-issuer test --service-account-key-file "$work/key" --service-account-signing-key-file "$work/key"
  await 120 kubectl get --raw /readyz
  daemon kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false --root-ca-file "$work/crt" \
    --flex-volume-plugin-dir /var/lib/plugins
  daemon kube-scheduler --kubeconfig "$KUBECONFIG" --leader-elect=false
  printf '.:53 {\n bind 10.88.0.1\n kubernetes cluster.local {\n kubeconfig %s test\n ttl 30\n }\n}\n' "$KUBECONFIG" >"$work/Corefile"
  daemon coredns -conf "$work/Corefile"
}

# The pods stay in the control groups of this script, so their resources are not limited.
start_machine() {
  local image
  mkdir "$work/cni"
  echo '{"cniVersion": "1.0.0", "name": "pods", "type": "bridge", "bridge": "pods", "hairpinMode": true,
    "ipam": {"type": "host-local", "subnet": "10.88.0.0/24", "routes": [{"dst": "0.0.0.0/0", "gw": "10.88.0.1"}]}}' >"$work/cni/pods.conf"
  cat >"$work/containerd.toml" <<END
version = 2
root = "$work/containerd"
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/java:1"
disable_cgroup = true
disable_apparmor = true
restrict_oom_score_adj = true
cni = {bin_dir = "/usr/lib/cni", conf_dir = "$work/cni"}
END
  cat >"$work/kubelet.yaml" <<END
---
{apiVersion: kubelet.config.k8s.io/v1beta1, kind: KubeletConfiguration, clusterDNS: [10.88.0.1], clusterDomain: cluster.local,
  resolvConf: "", podLogsDir: $work/pods, volumePluginDir: /var/lib/plugins, cgroupsPerQOS: false, enforceNodeAllocatable: [],
  failSwapOn: false, oomScoreAdj: $(</proc/self/oom_score_adj), evictionHard: {memory.available: 1Mi}, imageGCHighThresholdPercent: 100,
  authentication: {anonymous: {enabled: true}}, authorization: {mode: AlwaysAllow}}
END
  daemon containerd --config "$work/containerd.toml"
  await 60 ctr version
  for image in "$cache/java" "$built"/{flotilla,app}; do
    ctr -n k8s.io images import "$image.tar"
    ctr -n k8s.io images tag "localhost/${image##*/}":{1,2}
  done
  daemon kubelet --config "$work/kubelet.yaml" --kubeconfig "$KUBECONFIG" --root-dir "$work/kubelet" --hostname-override machine --node-ip 10.88.0.1
  daemon kube-proxy --kubeconfig "$KUBECONFIG" --hostname-override machine --conntrack-max-per-core 0 --oom-score-adj "$(</proc/self/oom_score_adj)"
  await 120 kubectl wait --for condition=Ready node/machine
}

# runc removes the control groups of the containers. All else ends with the namespaces.
stop_machine() {
  local id
  pkill -x -P $$ kubelet || true
  for id in $(runc --root /run/containerd/runc/k8s.io list -q); do runc --root /run/containerd/runc/k8s.io --log /dev/null delete -f "$id" || true; done
}
