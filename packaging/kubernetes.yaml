# A cluster of three nodes. The Dockerfile beside this file builds the image. Before the first start, create the certificate of the
# nodes and store it as a secret. It must have the names of all pods, here of ten:
#   flotilla certs certs "$(echo flotilla-{0..9}.flotilla | tr ' ' ,)"
#   kubectl create secret generic flotilla-certs --from-file=certs/flotilla-0.flotilla
#   kubectl apply -f kubernetes.yaml
# Applications in the same namespace connect to flotilla-0.flotilla:7411,flotilla-1.flotilla:7411,flotilla-2.flotilla:7411.
# docs/deployment.md explains the probes, and how to scale.
apiVersion: v1
kind: Service
metadata:
  name: flotilla
  labels: {app: flotilla}
spec:
  clusterIP: None
  # The nodes of a new cluster must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: {app: flotilla}
  ports:
    - {name: flotilla, port: 7411}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: flotilla
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: flotilla}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: flotilla
  labels: {app: flotilla}
spec:
  serviceName: flotilla
  replicas: 3
  # A new cluster starts when all its nodes run, so no pod can wait for the one before it.
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  selector:
    matchLabels: {app: flotilla}
  template:
    metadata:
      labels: {app: flotilla}
    spec:
      # The hook waits up to 840 s for a missing pod. The rest is for the end of the process.
      terminationGracePeriodSeconds: 900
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
            matchLabels: {app: flotilla}
      containers:
        - name: flotilla
          image: flotilla
          imagePullPolicy: IfNotPresent
          env:
            - name: MACHINE
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
            - name: POD
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
          # The first three pods create the cluster. Later ones join it.
          args:
            - server
            - --data=/data
            - --replace-lost
            - --listen=0.0.0.0:7411
            - --advertise=$(POD).flotilla:7411
            - --peers=flotilla-0.flotilla:7411,flotilla-1.flotilla:7411,flotilla-2.flotilla:7411
            - --label=host=$(MACHINE)
            - --certs=/certs
            - --http=0.0.0.0:7412
          ports:
            - {name: flotilla, containerPort: 7411}
            - {name: probes, containerPort: 7412}
          resources:
            requests: {cpu: "1", memory: 2Gi}
            limits: {memory: 2Gi}
          startupProbe:
            httpGet: {path: /live, port: probes}
            periodSeconds: 2
            failureThreshold: 60
          # A process that hangs is killed after about 45 s.
          livenessProbe:
            httpGet: {path: /live, port: probes}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 8
          # It paces rollouts and evictions. Clients reach pods that are not ready, too.
          readinessProbe:
            httpGet: {path: /serving, port: probes}
            periodSeconds: 5
            timeoutSeconds: 5
          # A StatefulSet with parallel pods ends a pod although another is missing. So the pod waits until it may end, unless its node is silent.
          lifecycle:
            preStop:
              exec:
                command:
                  - bash
                  - -c
                  - |
                    silent=0
                    while ((SECONDS < 840 && silent < 3)) && exec 3<>/dev/tcp/127.0.0.1/7412; do
                      printf 'GET /ready HTTP/1.0\r\n\r\n' >&3
                      if read -r -t 5 _ status _ <&3; then silent=0; else ((++silent)); fi
                      [ "$status" != 200 ] || break
                      sleep 1
                    done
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
        - name: certs
          secret: {secretName: flotilla-certs, defaultMode: 0440}
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
