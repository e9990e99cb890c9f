apiVersion: v1
kind: ServiceAccount
metadata:
  name: rookery
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: rookery
rules:
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: rookery
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: rookery
subjects:
  - kind: ServiceAccount
    name: rookery
    namespace: default # where the pods run
