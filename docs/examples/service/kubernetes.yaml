apiVersion: v1
kind: Service
metadata:
  name: rookery
  labels:
    app: rookery
spec:
  clusterIP: None # headless: one address record for each pod
  publishNotReadyAddresses: true # nodes meet before they are ready
  selector:
    app: rookery
  ports:
    - name: epmd
      port: 4369
    - name: distribution
      port: 9100
---
apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  selector:
    app: rookery
  ports:
    - port: 80
      targetPort: 3000
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: rookery
spec:
  replicas: 3
  strategy:
    rollingUpdate: # an old pod stops only when a new one is ready
      maxSurge: 1
      maxUnavailable: 0
  selector:
    matchLabels:
      app: rookery
  template:
    metadata:
      labels:
        app: rookery
    spec:
      terminationGracePeriodSeconds: 80 # 10 s for preStop, 70 s to stop
      securityContext:
        runAsNonRoot: true
        runAsUser: 1993
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: rookery
          image: registry.example/app:1
          command:
            - /tini
            - --
            - deno
            - run
            - --cached-only
            - --allow-net
            - --allow-env
            - --allow-read=/etc/rookery
            - main.ts
          args:
            - --name=web@$(POD_IP)
            - --dns=rookery
            - --cookie-file=/etc/rookery/cookie
          env:
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: METRICS_TOKEN
              valueFrom:
                secretKeyRef: { name: rookery, key: metrics-token }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          lifecycle:
            preStop: # requests arrive until every proxy has dropped the pod
              sleep: { seconds: 10 }
          startupProbe: # allow three minutes: a migration can wait a minute for a backup
            httpGet: { scheme: HTTP, port: 3000, path: /livez }
            periodSeconds: 2
            failureThreshold: 90
          livenessProbe:
            httpGet: { scheme: HTTP, port: 3000, path: /livez }
          readinessProbe:
            httpGet: { scheme: HTTP, port: 3000, path: /readyz }
          volumeMounts:
            - name: cookie
              mountPath: /etc/rookery
              readOnly: true
      volumes:
        - name: cookie
          secret:
            secretName: rookery
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: rookery
spec:
  maxUnavailable: 1 # evict one pod at a time
  selector:
    matchLabels:
      app: rookery
