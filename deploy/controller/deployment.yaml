apiVersion: apps/v1
kind: Deployment
metadata:
  name: 5spot-controller
  namespace: 5spot-system
  labels:
    app.kubernetes.io/name: 5spot-controller
spec:
  # One replica is the leader. The other one keeps its caches and its connections to the child
  # clusters ready.
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: 5spot-controller
  strategy:
    rollingUpdate:
      maxUnavailable: 0
      maxSurge: 1
  template:
    metadata:
      labels:
        app.kubernetes.io/name: 5spot-controller
      annotations:
        kubectl.kubernetes.io/default-container: controller
    spec:
      serviceAccountName: 5spot-controller
      automountServiceAccountToken: true
      # Without the controller, no workstation returns to its owner. This class keeps its pods from
      # being evicted first if their node runs out of memory. On GKE, the class needs
      # resource-quota.yaml.
      priorityClassName: system-cluster-critical
      # The controller stops within two seconds, after releasing the Lease.
      terminationGracePeriodSeconds: 10
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: 5spot-controller
      containers:
        - name: controller
          image: 5spot-controller
          # To suspend all removals that Nodes request, for example after the rollout of a pattern
          # that matches too much:
          #   kubectl -n 5spot-system set env deployment/5spot-controller FIVESPOT_SUSPEND_EJECT=true --field-manager=5spot
          # The controller reads the variable when it starts. The old pods act until the new ones
          # are ready, so delete them as well:
          #   kubectl -n 5spot-system delete pod -l app.kubernetes.io/name=5spot-controller
          args:
            - --log-format=json
            # Metrics use plain HTTP, because authentication would need two more permissions, for
            # TokenReviews and SubjectAccessReviews. The NetworkPolicy restricts the clients. No
            # label names a machine or a program, but the label "host" of client-go's metrics
            # contains the host name of each child cluster's API server.
            - --metrics-address=:8080
            - --health-address=:8081
          env:
            - name: FIVESPOT_LEADER_ELECTION_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
          ports:
            - name: metrics
              containerPort: 8080
            - name: health
              containerPort: 8081
          livenessProbe:
            httpGet:
              path: /healthz
              port: health
            periodSeconds: 10
            failureThreshold: 3
          readinessProbe:
            httpGet:
              path: /readyz
              port: health
            periodSeconds: 2
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources:
            requests:
              cpu: 50m
              memory: 128Mi
            # No CPU limit, because a removal is a short burst that must not be throttled.
            limits:
              memory: 512Mi
