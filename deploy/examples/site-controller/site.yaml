apiVersion: example.com/v1
kind: Site
metadata:
  name: blog
spec:
  image: registry.example/blog:1
  replicas: 2
