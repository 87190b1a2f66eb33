# The example of deploy/up --nodes: a web server that responds with its pod's name, behind a Service.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: my-app
spec:
  replicas: 3
  selector: {matchLabels: {app: my-app}}
  template:
    metadata: {labels: {app: my-app}}
    spec:
      containers:
      - name: my-app
        image: localhost/busybox:1
        command:
        - sh
        - -c
        - echo "hello from $HOSTNAME" >/tmp/index.html; trap exit TERM; httpd -f -v -p 8080 -h /tmp & wait
        ports: [{name: http, containerPort: 8080}]
        readinessProbe: {tcpSocket: {port: http}, periodSeconds: 1, timeoutSeconds: 5}
        # Keeps serving until every kube-proxy has dropped the pod, so that a rolling update loses no request.
        lifecycle: {preStop: {exec: {command: [sleep, "10"]}}}
---
apiVersion: v1
kind: Service
metadata:
  name: my-app
spec:
  selector: {app: my-app}
  ports: [{name: http, port: 80, targetPort: http}]
