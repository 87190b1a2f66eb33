# test_nodes.py applies these at its start, so that they all start at once.
apiVersion: v1
kind: ConfigMap
metadata: {name: settings}
data: {color: green}
---
apiVersion: v1
kind: Secret
metadata: {name: password}
stringData: {password: sesame}
---
apiVersion: v1
kind: Secret
metadata:
  name: token
  annotations: {kubernetes.io/service-account.name: default}
type: kubernetes.io/service-account-token
---
# Serves its volumes, and prints a line each second.
apiVersion: v1
kind: Pod
metadata: {name: files}
spec:
  containers:
  - name: main
    image: localhost/busybox:1
    command: [sh, -c, 'httpd -p 8080 -h /www; i=0; while :; do echo "line $((i += 1))"; sleep 1; done']
    readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1, timeoutSeconds: 5}
    volumeMounts: [{name: settings, mountPath: /www/settings}, {name: password, mountPath: /www/secret}]
  volumes: [{name: settings, configMap: {name: settings}}, {name: password, secret: {secretName: password}}]
---
apiVersion: v1
kind: Pod
metadata: {name: crashes-once}
spec:
  containers:
  - name: main
    image: localhost/busybox:1
    command: [sh, -c, 'mkdir /state/crashed 2>/dev/null && { echo crashing; exit 3; }; exec sleep 3600']
    volumeMounts: [{name: state, mountPath: /state}]
  volumes: [{name: state, emptyDir: {}}]
---
apiVersion: v1
kind: Pod
metadata: {name: echo}
spec:
  containers:
  - name: main
    image: localhost/busybox:1
    command: [sh, -c, 'while read -r line; do echo "got $line"; done']
    stdin: true
---
# Its image is the test's own. Each pod reports what the Service answered under its DNS name.
apiVersion: batch/v1
kind: Job
metadata: {name: client}
spec:
  completions: 2
  parallelism: 2
  template:
    metadata: {labels: {app: client}}
    spec:
      restartPolicy: Never
      containers:
      - name: main
        image: localhost/own:1
        command: [sh, -c, 'until wget -q -O /dev/termination-log http://my-app; do sleep 1; done']
---
apiVersion: v1
kind: Service
metadata: {name: db}
spec: {clusterIP: None, selector: {app: db}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  serviceName: db
  replicas: 2
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: main
        image: localhost/busybox:1
        command: [sh, -c, 'hostname >>/data/starts; exec httpd -f -p 8080 -h /data']
        readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1, timeoutSeconds: 5}
        volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: disk1}
spec:
  capacity: {storage: 1Mi}
  accessModes: [ReadWriteOnce]
  hostPath: {path: /var/lib/disk, type: DirectoryOrCreate}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [node1]}]}]}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: disk2}
spec:
  capacity: {storage: 1Mi}
  accessModes: [ReadWriteOnce]
  hostPath: {path: /var/lib/disk, type: DirectoryOrCreate}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [node2]}]}]}}
---
# Prefers node2, and leaves a dead node after a second instead of five minutes.
apiVersion: apps/v1
kind: Deployment
metadata: {name: mover}
spec:
  replicas: 0
  selector: {matchLabels: {app: mover}}
  template:
    metadata: {labels: {app: mover}}
    spec:
      terminationGracePeriodSeconds: 1
      tolerations: [{key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 1}]
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - {weight: 100, preference: {matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [node2]}]}}
      containers:
      - name: main
        image: localhost/busybox:1
        command: [sh, -c, 'hostname >/tmp/index.html; exec httpd -f -p 8080 -h /tmp']
---
apiVersion: v1
kind: Service
metadata: {name: mover}
spec:
  selector: {app: mover}
  ports: [{port: 80, targetPort: 8080}]
