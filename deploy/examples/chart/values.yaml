image: registry.example/shop:1
replicas: 2
crds: true             # install the Order CRD
sizes: [small, large]  # the sizes that it accepts
