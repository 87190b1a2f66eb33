# A routed IPv4 pod network for a small cluster whose nodes share one layer 2 network: see "Add-ons" in nodes.md.
# It configures the reference CNI plugins on each node, and routes the other nodes' pod CIDRs to those nodes.
# POD_NETWORK must be the controller manager's --cluster-cidr.
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: pod-network, namespace: kube-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: "pintle:pod-network"}
rules:
- {apiGroups: [""], resources: [nodes], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: "pintle:pod-network"}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "pintle:pod-network"}
subjects:
- {kind: ServiceAccount, name: pod-network, namespace: kube-system}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: pod-network, namespace: kube-system}
data:
  agent.py: |
    import json, os, signal, ssl, subprocess, sys, time, urllib.request
    from ipaddress import IPv4Network
    from pathlib import Path

    PODS = IPv4Network(os.environ["POD_NETWORK"])
    ACCOUNT = Path("/var/run/secrets/kubernetes.io/serviceaccount")
    API = f"https://{os.environ['KUBERNETES_SERVICE_HOST']}:{os.environ['KUBERNETES_SERVICE_PORT']}"
    CONFIG = Path("/etc/cni/net.d/10-pod-network.conflist")


    def nodes() -> dict[str, tuple[IPv4Network, str]]:
        """The pod CIDR and the address of each node that has both."""
        request = urllib.request.Request(f"{API}/api/v1/nodes",
                                         headers={"Authorization": f"Bearer {(ACCOUNT / 'token').read_text()}"})
        tls = ssl.create_default_context(cafile=ACCOUNT / "ca.crt")
        with urllib.request.urlopen(request, context=tls, timeout=10) as response:
            items = json.load(response)["items"]
        found = {}
        for node in items:
            cidr = node["spec"].get("podCIDR", "")
            addresses = [each["address"] for each in node["status"].get("addresses", [])
                         if each["type"] == "InternalIP" and "." in each["address"]]
            if "." in cidr and addresses and IPv4Network(cidr, strict=False).subnet_of(PODS):
                found[node["metadata"]["name"]] = IPv4Network(cidr, strict=False), addresses[0]
        return found


    def write_cni_config(cidr: IPv4Network) -> None:
        # ipMasq spares the subnet, so with the whole pod network as the subnet only traffic that leaves it is masqueraded.
        ipam = {"type": "host-local", "routes": [{"dst": "0.0.0.0/0"}], "ranges": [[
            {"subnet": str(PODS), "gateway": str(cidr[1]), "rangeStart": str(cidr[2]), "rangeEnd": str(cidr[-2])}]]}
        text = json.dumps({"cniVersion": "1.0.0", "name": "pod-network", "plugins": [
            {"type": "ptp", "ipMasq": True, "ipam": ipam}, {"type": "portmap", "capabilities": {"portMappings": True}}]})
        if not CONFIG.exists() or CONFIG.read_text() != text:
            CONFIG.with_suffix(".new").write_text(text)
            CONFIG.with_suffix(".new").replace(CONFIG)


    def set_routes(wanted: dict[IPv4Network, str]) -> None:
        """A route that fails is logged by ip, and does not hold up the others."""
        lines = subprocess.run(["ip", "-4", "route"], check=True, capture_output=True, text=True).stdout.splitlines()
        present = {IPv4Network(words[0]): words[2] for words in map(str.split, lines)
                   if words[1:2] == ["via"] and "/" in words[0] and IPv4Network(words[0]).subnet_of(PODS)}
        for cidr in present.keys() - wanted.keys():
            subprocess.run(["ip", "route", "del", str(cidr)])
        for cidr, address in wanted.items() - present.items():
            subprocess.run(["ip", "route", "replace", str(cidr), "via", address])


    signal.signal(signal.SIGTERM, lambda *_: sys.exit())  # process 1 has no default handler
    while True:
        try:
            others = nodes()
            if own := others.pop(os.environ["NODE_NAME"], None):
                set_routes(dict(others.values()))
                write_cni_config(own[0])
            else:
                print(f"this node has no IPv4 address, or no pod CIDR in {PODS}", file=sys.stderr)
        except OSError as error:  # for example, until kube-proxy has started
            print(error, file=sys.stderr)
        time.sleep(10)
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: pod-network, namespace: kube-system}
spec:
  selector: {matchLabels: {k8s-app: pod-network}}
  template:
    metadata: {labels: {k8s-app: pod-network}}
    spec:
      serviceAccountName: pod-network
      priorityClassName: system-node-critical
      hostNetwork: true
      nodeSelector: {kubernetes.io/os: linux}
      tolerations: [{operator: Exists}]
      containers:
      - name: agent
        image: python:3.11-alpine  # for Python and busybox's ip
        command: [python3, /etc/pod-network/agent.py]
        env:
        - {name: POD_NETWORK, value: 10.244.0.0/16}
        - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
        resources: {requests: {cpu: 10m, memory: 30Mi}}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL], add: [NET_ADMIN]}
        volumeMounts:
        - {name: agent, mountPath: /etc/pod-network}
        - {name: cni, mountPath: /etc/cni/net.d}
      volumes:
      - {name: agent, configMap: {name: pod-network}}
      - {name: cni, hostPath: {path: /etc/cni/net.d, type: DirectoryOrCreate}}
