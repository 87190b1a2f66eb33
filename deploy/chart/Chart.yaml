apiVersion: v2
name: pintle
description: A Pintle cluster as a StatefulSet, for any etcd client
version: 1.3.0
appVersion: 3.7.1-pintle.1.3.0  # the tag of the image that deploy/package --image builds
