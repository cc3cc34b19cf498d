# An application with embedded nodes, as a Deployment. No instance has a volume: the data end with the last one, so add the setup of docs/backup.md.
# Replace the image, the port 8080, the path of its health check, and the variable from which the application takes its URL. Then:
#   flotilla certs certs app-nodes
#   kubectl create secret generic app-certs --from-file=certs/app-nodes
#   kubectl create secret generic app-database --from-literal=password=...
#   kubectl apply -f kubernetes-deployment.yaml
# docs/deployment.md explains the probes, and how to scale.
apiVersion: v1
kind: Service
metadata:
  name: app
spec:
  selector: {app: app}
  ports:
    - {name: http, port: 80, targetPort: http}
---
apiVersion: v1
kind: Service
metadata:
  name: app-nodes
spec:
  clusterIP: None
  # The nodes must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: {app: app}
  ports:
    - {name: flotilla, port: 7411}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: app
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: app}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: app
spec:
  replicas: 3
  # An old pod ends only after a new one has a copy of the data, and has found no other node missing.
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  progressDeadlineSeconds: 3600
  selector:
    matchLabels: {app: app}
  template:
    metadata:
      labels: {app: app}
    spec:
      # A node that ends may need five minutes to hand over its data.
      terminationGracePeriodSeconds: 360
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: app}
      containers:
        - name: app
          image: app
          env:
            - name: MACHINE
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
            - name: SPRING_DATASOURCE_URL
              value: "jdbc:flotilla:node:/data/node;DISCOVER=app-nodes:7411;EXPECT=3;START_TIMEOUT_MS=600000;EPHEMERAL=TRUE;HTTP=0.0.0.0:7412;CERTS=/certs;LABEL=host=$(MACHINE)"
            - name: SPRING_DATASOURCE_USERNAME
              value: SA
            - name: SPRING_DATASOURCE_PASSWORD
              valueFrom: {secretKeyRef: {name: app-database, key: password}}
          ports:
            - {name: http, containerPort: 8080}
            - {name: flotilla, containerPort: 7411}
            - {name: probes, containerPort: 7412}
          resources:
            requests: {cpu: "1", memory: 2Gi}
            limits: {memory: 2Gi}
          # A new pod passes when no node is missing. A container that restarts with its data passes when it reaches a majority.
          startupProbe:
            httpGet: {path: /serving, port: probes}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 1800
          readinessProbe:
            httpGet: {path: /actuator/health/readiness, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
          # A process that hangs is killed after about 45 s.
          livenessProbe:
            httpGet: {path: /live, port: probes}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 8
          # The service needs some seconds to stop sending requests to a pod that ends.
          lifecycle:
            preStop:
              sleep: {seconds: 5}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: certs, mountPath: /certs, readOnly: true}
            # RocksDB's native library is extracted there while it loads.
            - {name: tmp, mountPath: /tmp}
      volumes:
        # It survives a restart of the container.
        - name: data
          emptyDir: {}
        - name: certs
          secret: {secretName: app-certs, defaultMode: 0440}
        - name: tmp
          emptyDir: {}
