{{- if .Values.crds }}
# A template, not a file in crds/, so that upgrades and rollbacks apply it too.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: orders.shop.example.com
spec:
  group: shop.example.com
  scope: Namespaced
  names: {kind: Order, plural: orders, singular: order, shortNames: [ord], categories: [shop]}
  versions:
    - name: v1
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns:
        - {name: Customer, type: string, jsonPath: .spec.customer}
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              required: [customer]
              properties:
                customer: {type: string}
                items:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name]
                    properties:
                      name: {type: string}
                      count: {type: integer, default: 1, minimum: 1}
                      size: {type: string, enum: {{ toJson .Values.sizes }}}
            status:
              type: object
              properties:
                shipped: {type: boolean}
{{- end }}
