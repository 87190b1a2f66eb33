# What the scheduler decides for one pod. scheduling_test.cc runs these on PlacePod, and tests/upstream/components/scheduler on a cluster.
#
#   nodes:    merge patches by name, for a Ready node with 2 CPUs, 1Gi and 10 pods (default: one node, a)
#   running:  pods that are bound already; objects: anything else
#   a pod:    {labels, namespace, spec, status}; `c` is its only container
#   want:     the node, or the message after "0/N nodes are available: "
#   own:      why kube-scheduler 1.34 decides otherwise

# Nodes
- {name: no constraint, pod: {}, want: a}
- {name: cordoned, nodes: {a: {spec: {unschedulable: true}}}, pod: {}, want: 1 node(s) were unschedulable}
- {name: cordon tolerated, nodes: {a: {spec: {unschedulable: true}}}, pod: {spec: {tolerations: [{operator: Exists}]}}, want: a}
- name: taint
  nodes: &tainted {a: {spec: {taints: [{key: k, value: v, effect: NoSchedule}]}}}
  pod: {spec: {tolerations: [{key: k, value: other}], nodeSelector: {disk: ssd}}}
  want: 1 node(s) had untolerated taint(s)
- {name: taint tolerated, nodes: *tainted, pod: {spec: {tolerations: [{key: k, value: v}]}}, want: a}
- {name: soft taint, nodes: {a: {spec: {taints: [{key: k, effect: PreferNoSchedule}]}}}, pod: {}, want: a}
- name: pressure that has no taint yet
  nodes: &pressure {a: {status: {conditions: [{type: Ready, status: "True"}, {type: DiskPressure, status: "True"}]}}}
  pod: {}
  want: 1 node(s) had untolerated taint(s)
  own: it waits for the taint
- {name: pressure tolerated, nodes: *pressure, pod: {spec: {tolerations: [{key: node.kubernetes.io/disk-pressure, operator: Exists}]}}, want: a}
- name: not ready
  nodes: {a: {status: {conditions: [{type: Ready, status: Unknown}]}}}
  pod: {spec: {tolerations: [{operator: Exists}]}}
  want: 1 node(s) were not ready
  own: it looks only at taints
- {name: selector, pod: {spec: {nodeSelector: {disk: ssd}}}, want: "1 node(s) didn't match Pod's node affinity/selector"}
- {name: selector met, nodes: {a: {}, b: {metadata: {labels: {disk: ssd}}}}, pod: {spec: {nodeSelector: {disk: ssd}}}, want: b}
- name: one node affinity term is enough
  nodes: {a: {}, b: {}}
  pod: {spec: {affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [
    {matchExpressions: [{key: z, operator: Exists}]}, {matchFields: [{key: metadata.name, operator: In, values: [b]}]}]}}}}}
  want: b
- name: an empty node affinity term matches nothing
  pod: {spec: {affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{}]}}}}}
  want: "1 node(s) didn't match Pod's node affinity/selector"

# Host ports
- name: host port
  running: [&port80 {spec: {nodeName: a}, c: &wants80 {ports: [{containerPort: 1, hostPort: 80}]}}]
  pod: {c: *wants80}
  want: &no_port "1 node(s) didn't have free ports for the requested pod ports"
- {name: host port of another protocol, running: [*port80], pod: {c: {ports: [{containerPort: 1, hostPort: 80, protocol: UDP}]}}, want: a}
- {name: container port only, running: [*port80], pod: {c: {ports: [{containerPort: 80}]}}, want: a}
- {name: host network, running: [*port80], pod: {spec: {hostNetwork: true}, c: {ports: [{containerPort: 80}]}}, want: *no_port}
- {name: one address under a wildcard, running: [*port80], pod: {c: &on1 {ports: [{containerPort: 1, hostPort: 80, hostIP: 10.0.0.1}]}}, want: *no_port}
- {name: a wildcard over one address, running: [{spec: {nodeName: a}, c: *on1}], pod: {c: *wants80}, want: *no_port}
- {name: two addresses, running: [{spec: {nodeName: a}, c: *on1}], pod: {c: {ports: [{containerPort: 1, hostPort: 80, hostIP: 10.0.0.2}]}}, want: a}
- {name: host port of a sidecar, running: [*port80], pod: {spec: {initContainers: [{restartPolicy: Always, ports: [{containerPort: 1, hostPort: 80}]}]}}, want: *no_port}
- {name: host port of a terminating pod, running: [{spec: {nodeName: a}, c: *wants80, terminating: true}], pod: {c: *wants80}, want: *no_port}
- {name: host port of a finished pod, running: [{spec: {nodeName: a}, c: *wants80, status: {phase: Failed}}], pod: {c: *wants80}, want: a}

# Requests
- {name: exact fit, running: [&half {spec: {nodeName: a}, c: &cpu1 {resources: {requests: {cpu: "1"}}}}], pod: {c: *cpu1}, want: a}
- {name: containers add up, running: [*half], pod: {spec: {containers: [*cpu1, {resources: {requests: {cpu: 1m}}}]}}, want: 1 Insufficient cpu}
- {name: init containers run in turn, running: [*half], pod: {spec: {initContainers: [*cpu1, *cpu1]}, c: *cpu1}, want: a}
- {name: large init container, pod: {spec: {initContainers: [{resources: {requests: {memory: 2Gi}}}]}}, want: 1 Insufficient memory}
- name: a sidecar runs with the containers
  running: [*half]
  pod: {spec: {initContainers: [&sidecar {restartPolicy: Always, resources: {requests: {cpu: 500m}}}]}, c: *cpu1}
  want: 1 Insufficient cpu
- {name: a sidecar runs with later init containers, running: [*half], pod: {spec: {initContainers: [*sidecar, *cpu1]}}, want: 1 Insufficient cpu}
- {name: a sidecar starts after earlier init containers, running: [*half], pod: {spec: {initContainers: [*cpu1, *sidecar]}}, want: a}
- name: overhead
  objects: [{apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {name: vm}, handler: vm, overhead: {podFixed: {cpu: 100m}}}]
  running: [*half]
  pod: {spec: {runtimeClassName: vm, overhead: {cpu: 100m}}, c: *cpu1}
  want: 1 Insufficient cpu
- {name: pod-level request, pod: {spec: {resources: {requests: {cpu: "3"}}}, c: *cpu1}, want: 1 Insufficient cpu}
- {name: pod-level request includes the containers, pod: {spec: {resources: {requests: {cpu: "2"}}}, c: *cpu1}, want: a}
- {name: pod-level limit alone, pod: {spec: {resources: {limits: {cpu: "3"}}}}, want: 1 Insufficient cpu}
- {name: pod-level limit over a request, pod: {spec: {resources: {limits: {cpu: "3"}}}, c: *cpu1}, want: a}
- name: every shortage is named
  nodes: {a: {status: {allocatable: {pods: "0", ephemeral-storage: 1Gi, hugepages-2Mi: 2Mi}}}}
  pod: {c: {resources: {requests: &much {memory: 1Mi, ephemeral-storage: 2Gi, hugepages-2Mi: 4Mi, example.com/gpu: "1"}, limits: *much}}}
  want: 1 Insufficient ephemeral-storage, 1 Insufficient example.com/gpu, 1 Insufficient hugepages-2Mi, 1 Too many pods
- {name: huge request, pod: {c: {resources: {requests: {memory: 1Ei}}}}, want: 1 Insufficient memory}
- {name: huge node, nodes: {a: {status: {allocatable: {memory: 2Ei}}}}, pod: {c: {resources: {requests: {memory: 1Ei}}}}, want: a}
- {name: no request on an overcommitted node, running: [*half, *half, *half], pod: {}, want: a}
- name: a pod that is being shrunk
  running: [{spec: {nodeName: a}, c: *cpu1, status: {containerStatuses: [{name: c0, resources: {requests: {cpu: "2"}}}]}}]
  pod: {c: *cpu1}
  want: 1 Insufficient cpu
- name: a pod that is being grown
  running: [{spec: {nodeName: a}, c: &cpu2 {resources: {requests: {cpu: "2"}}}, status: {containerStatuses: &had1 [{name: c0, resources: {requests: {cpu: "1"}}}]}}]
  pod: {c: *cpu1}
  want: 1 Insufficient cpu
- name: a pod that cannot be grown
  running: [{spec: {nodeName: a}, c: *cpu2, status: {containerStatuses: *had1, conditions: [{type: PodResizePending, status: "True", reason: Infeasible}]}}]
  pod: {c: *cpu1}
  want: a

# Pod affinity
- name: affinity
  nodes: &zones {a: {metadata: {labels: {zone: one}}}, b: {metadata: {labels: {zone: two}}}}
  running: [&web_b {labels: &web {app: web}, spec: {nodeName: b}}]
  pod: {spec: &near_web {affinity: {podAffinity: &web_zone {requiredDuringSchedulingIgnoredDuringExecution: [
    &web_term {topologyKey: zone, labelSelector: &is_web {matchLabels: *web}}]}}}}
  want: b
- {name: affinity to nothing, nodes: *zones, pod: {spec: *near_web}, want: &no_affinity "2 node(s) didn't match pod affinity rules"}
- {name: the first of a group, nodes: {a: {}, b: {metadata: {labels: {zone: two}}}}, pod: {labels: *web, spec: *near_web}, want: b}
- {name: the second of a group, nodes: *zones, running: [*web_b], pod: {labels: *web, spec: *near_web}, want: b}
- name: one pod must match all affinity terms
  nodes: *zones
  running: [*web_b, {labels: {app: db}, spec: {nodeName: b}}]
  pod: {spec: {affinity: {podAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [*web_term, {topologyKey: zone, labelSelector: {matchLabels: {app: db}}}]}}}}
  want: *no_affinity
- name: affinity stays in its namespace
  nodes: *zones
  objects: [&other {apiVersion: v1, kind: Namespace, metadata: {name: other, labels: {team: x}}}]
  running: [&other_web_b {namespace: other, labels: *web, spec: {nodeName: b}}]
  pod: {spec: *near_web}
  want: *no_affinity
- name: affinity to a listed namespace
  nodes: *zones
  objects: [*other]
  running: [*other_web_b, &web_a {labels: *web, spec: {nodeName: a}}]
  pod: {spec: {affinity: {podAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: zone, labelSelector: *is_web, namespaces: [other]}]}}}}
  want: b
- name: affinity to a selected namespace
  nodes: *zones
  objects: [*other]
  running: [*other_web_b, *web_a]
  pod: {spec: {affinity: {podAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [
    {topologyKey: zone, labelSelector: *is_web, namespaceSelector: {matchLabels: {team: x}}}]}}}}
  want: b
- name: anti-affinity covers the domain
  nodes: &one_zone {a: {metadata: {labels: {zone: one}}}, b: {metadata: {labels: {zone: one}}}}
  running: [*web_b]
  pod: {spec: &far_from_web {affinity: {podAntiAffinity: *web_zone}}}
  want: &no_anti "2 node(s) didn't match pod anti-affinity rules"
- {name: anti-affinity without the label, running: [*web_a], pod: {spec: *far_from_web}, want: a}
- name: anti-affinity in all namespaces
  nodes: *one_zone
  objects: [*other]
  running: [*other_web_b]
  pod: {spec: {affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: zone, labelSelector: *is_web, namespaceSelector: {}}]}}}}
  want: *no_anti
- name: anti-affinity of a running pod
  nodes: *one_zone
  running: [&hermit {spec: {nodeName: a, affinity: {podAntiAffinity: *web_zone}}}]
  pod: {labels: *web}
  want: "2 node(s) didn't satisfy existing pods anti-affinity rules"
- {name: anti-affinity of a pod in another namespace, nodes: &zoned {a: {metadata: {labels: {zone: one}}}}, objects: [*other], running: [*hermit], pod: {namespace: other, labels: *web}, want: a}
- name: matchLabelKeys
  nodes: *zoned
  running: [&old_a {labels: {app: web, rev: old}, spec: {nodeName: a}}]
  pod: {labels: &new {app: web, rev: new}, spec: {affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [
    {topologyKey: zone, labelSelector: *is_web, matchLabelKeys: [rev]}]}}}}
  want: a
- name: mismatchLabelKeys
  nodes: *zones
  running: [*old_a, {labels: *new, spec: {nodeName: b}}]
  pod: {labels: *new, spec: {affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [
    {topologyKey: zone, labelSelector: *is_web, mismatchLabelKeys: [rev]}]}}}}
  want: b

# Topology spread. Zone two counts, but takes no pod.
- name: spread
  nodes: &two_closed {a: {metadata: {labels: {zone: one, open: "yes"}}}, b: {metadata: {labels: {zone: two}}, spec: {taints: [{key: k, effect: NoSchedule}]}}}
  running: [*web_a]
  pod: {labels: *web, spec: &spread {topologySpreadConstraints: [{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, labelSelector: *is_web}]}}
  want: &skewed "1 node(s) didn't match pod topology spread constraints, 1 node(s) had untolerated taint(s)"
- {name: spread that is even, nodes: *two_closed, running: [*web_a, *web_b], pod: {labels: *web, spec: *spread}, want: a}
- {name: spread of other pods, nodes: *two_closed, running: [*web_a], pod: {spec: *spread}, want: a}
- {name: spread ignores terminating pods, nodes: *two_closed, running: [{labels: *web, spec: {nodeName: a}, terminating: true}], pod: {labels: *web, spec: *spread}, want: a}
- {name: spread ignores other namespaces, nodes: *two_closed, objects: [*other], running: [*web_a, *other_web_b], pod: {labels: *web, spec: *spread}, want: *skewed}
- {name: spread without the label, pod: {spec: *spread}, want: "1 node(s) didn't match pod topology spread constraints (missing required label)"}
- name: soft spread
  pod: {spec: {topologySpreadConstraints: [{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: ScheduleAnyway, labelSelector: *is_web}]}}
  want: a
- name: an empty spread selector counts nothing
  nodes: *two_closed
  running: [*web_a]
  pod: {spec: {topologySpreadConstraints: [{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, labelSelector: {}}]}}
  want: a
- name: spread over selected nodes
  nodes: *two_closed
  running: [*web_a]
  pod: {labels: *web, spec: {nodeSelector: {open: "yes"}, topologySpreadConstraints: [{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, labelSelector: *is_web}]}}
  want: a
- name: nodeAffinityPolicy
  nodes: *two_closed
  running: [*web_a]
  pod: {labels: *web, spec: {nodeSelector: {open: "yes"}, topologySpreadConstraints: [
    {maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, labelSelector: *is_web, nodeAffinityPolicy: Ignore}]}}
  want: *skewed
- name: nodeTaintsPolicy
  nodes: *two_closed
  running: [*web_a]
  pod: {labels: *web, spec: {topologySpreadConstraints: [{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, labelSelector: *is_web, nodeTaintsPolicy: Honor}]}}
  want: a
- name: minDomains
  nodes: *two_closed
  running: [*web_a, *web_b]
  pod: {labels: *web, spec: {topologySpreadConstraints: [{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, labelSelector: *is_web, minDomains: 3}]}}
  want: *skewed
- name: spread by matchLabelKeys
  nodes: *two_closed
  running: [*old_a]
  pod: {labels: *new, spec: {topologySpreadConstraints: [{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, labelSelector: *is_web, matchLabelKeys: [rev]}]}}
  want: a

# Volumes and resource claims
- {name: missing claim, pod: {spec: &uses_claim {volumes: &claim_volume [{name: v, persistentVolumeClaim: {claimName: c}}]}}, want: persistentvolumeclaim "c" not found}
- name: unbound claim
  objects: [{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: c, namespace: default}, spec: {accessModes: [ReadWriteOnce], resources: &size {requests: {storage: 1Gi}}}}]
  pod: {spec: *uses_claim}
  want: pod has unbound immediate PersistentVolumeClaims
- name: claim that waits for its first consumer
  objects:
  - {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: late}, provisioner: example.com/disks, volumeBindingMode: WaitForFirstConsumer}
  - {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: c, namespace: default}, spec: {storageClassName: late, accessModes: [ReadWriteOnce], resources: *size}}
  pod: {spec: *uses_claim}
  want: persistentvolumeclaim "c" is waiting for its first consumer, which requires kube-scheduler
  own: it binds volumes
- name: missing volume
  objects: [&claim {apiVersion: v1, kind: PersistentVolumeClaim, metadata: &bound {name: c, namespace: default, annotations: {pv.kubernetes.io/bind-completed: "yes"}},
    spec: {volumeName: pv, accessModes: [ReadWriteOnce], resources: *size}}]
  pod: {spec: *uses_claim}
  want: persistentvolume "pv" not found
- name: node affinity of a volume
  nodes: *zoned
  objects: [*claim, &local {apiVersion: v1, kind: PersistentVolume, metadata: {name: pv}, spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], local: {path: /d},
    nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: zone, operator: In, values: [two]}]}]}}}}]
  pod: {spec: *uses_claim}
  want: "1 node(s) didn't match PersistentVolume's node affinity"
- {name: node affinity of a volume met, nodes: *zones, objects: [*claim, *local], pod: {spec: *uses_claim}, want: b}
- name: zone label of a volume
  nodes: {a: {metadata: {labels: {topology.kubernetes.io/zone: one}}}}
  objects: [*claim, &zonal {apiVersion: v1, kind: PersistentVolume, metadata: {name: pv, labels: {failure-domain.beta.kubernetes.io/zone: two__three}},
    spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], csi: {driver: disks.example.com, volumeHandle: h}}}]
  pod: {spec: *uses_claim}
  want: 1 node(s) had no available volume zone
- {name: zone label of a volume met, nodes: {a: {metadata: {labels: {topology.kubernetes.io/zone: three}}}}, objects: [*claim, *zonal], pod: {spec: *uses_claim}, want: a}
- name: ReadWriteOncePod
  nodes: {a: {}, b: {}}
  objects: [*zonal, {apiVersion: v1, kind: PersistentVolumeClaim, metadata: *bound, spec: {volumeName: pv, accessModes: [ReadWriteOncePod], resources: *size}}]
  running: [&user {spec: {nodeName: a, volumes: *claim_volume}}]
  pod: {spec: *uses_claim}
  want: 2 node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod access mode already in-use by another pod
- name: attachment limit
  objects: [*claim, *zonal, &one_disk {apiVersion: storage.k8s.io/v1, kind: CSINode, metadata: {name: a}, spec: {drivers: [{name: disks.example.com, nodeID: a, allocatable: {count: 1}}]}},
    {apiVersion: v1, kind: PersistentVolume, metadata: {name: pv2}, spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], csi: {driver: disks.example.com, volumeHandle: h2}}},
    {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: c2, namespace: default}, spec: {volumeName: pv2, accessModes: [ReadWriteOnce], resources: *size}}]
  running: [{spec: {nodeName: a, volumes: [{name: v, persistentVolumeClaim: {claimName: c2}}]}}]
  pod: {spec: *uses_claim}
  want: 1 node(s) exceed max volume count
- {name: a shared volume is attached once, objects: [*claim, *zonal, *one_disk], running: [*user], pod: {spec: *uses_claim}, want: a}
- name: inline disk in use
  running: [&reader {spec: {nodeName: a, volumes: &read_disk [{name: v, iscsi: {targetPortal: 10.0.0.1, iqn: "iqn.2001-04.com.example:d", lun: 0, readOnly: true}}]}}]
  pod: {spec: {volumes: [{name: v, iscsi: {targetPortal: 10.0.0.1, iqn: "iqn.2001-04.com.example:d", lun: 0}}]}}
  want: 1 node(s) had no available disk
- {name: inline disk shared by readers, running: [*reader], pod: {spec: {volumes: *read_disk}}, want: a}
- name: ephemeral volume
  pod: {spec: {volumes: [{name: v, ephemeral: {volumeClaimTemplate: {spec: {accessModes: [ReadWriteOnce], resources: *size}}}}]}}
  want: waiting for ephemeral volume controller to create the persistentvolumeclaim "p-v"
- name: resource claim
  pod: {spec: {resourceClaims: [{name: gpu, resourceClaimName: gpu}]}}
  want: pod has resource claims, which need kube-scheduler
  own: it allocates devices
