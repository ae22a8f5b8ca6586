# The installer of the reclaim agent. Its pod installs the agent on the host and uninstalls it
# again. systemd runs the agent, so that it does not depend on this pod, the container runtime or
# the node's membership in the cluster.
#
# Security: the pod has no capabilities, is not privileged and does not see the host's processes.
# But it mounts the directory with systemd's private socket, and root access to that socket is root
# access to the host. So trust this image as much as a package that is installed on the host.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: 5spot-reclaim-agent
  namespace: 5spot-system
  labels:
    app.kubernetes.io/name: 5spot-reclaim-agent
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: 5spot-reclaim-agent
  updateStrategy:
    # The agent keeps running while its installer is replaced. So this only limits how fast a bad
    # image spreads.
    type: RollingUpdate
    rollingUpdate:
      maxUnavailable: 10%
  template:
    metadata:
      labels:
        app.kubernetes.io/name: 5spot-reclaim-agent
    spec:
      # Nodes whose ScheduledMachine has killIfCommands. The controller sets the label.
      nodeSelector:
        kubernetes.io/os: linux
        5spot.finos.org/reclaim-agent: enabled
      # The agent is also needed on nodes that are cordoned, not ready, out of disk or tainted for a
      # team.
      tolerations:
        - operator: Exists
      priorityClassName: system-node-critical
      serviceAccountName: 5spot-reclaim-agent
      # The pod uses the host's network, so that it can install and uninstall the agent without a
      # CNI or kube-proxy. It opens no port, which is why the readiness probe is an exec.
      hostNetwork: true
      dnsPolicy: Default
      hostPID: false
      hostIPC: false
      # Uninstalling takes some seconds. If the Node is gone, the installer first reads it twice, 5
      # s apart.
      terminationGracePeriodSeconds: 30
      securityContext:
        # The directories of the host belong to root.
        runAsUser: 0
        runAsGroup: 0
        seccompProfile:
          type: RuntimeDefault
        # A confined container can neither write to these directories nor connect to systemd. Hosts
        # without SELinux or AppArmor ignore the respective setting.
        seLinuxOptions:
          type: spc_t
        appArmorProfile:
          type: Unconfined
      containers:
        - name: sync
          image: 5spot-reclaim-agent
          imagePullPolicy: IfNotPresent
          args: [sync]
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: DAEMONSET_NAME
              value: 5spot-reclaim-agent
          securityContext:
            privileged: false
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          # Ready means that the agent is active, with this image's binary and the ConfigMap's
          # configuration. Otherwise the probe fails with the reason. There is no liveness probe:
          # every call has a deadline, and a new container would find the same host.
          readinessProbe:
            exec:
              command: [/5spot-reclaim-agent, sync, --ready]
            periodSeconds: 10
            timeoutSeconds: 5
          resources:
            requests:
              cpu: 10m
              memory: 32Mi
            limits:
              memory: 128Mi
          # Each directory is mounted at its own path, without the host's root. Missing ones are
          # created, so that the pod starts on an unsuitable host, too, and can report the reason.
          # /etc/5spot and /var/lib/5spot-reclaim-agent stay, empty, after an uninstallation.
          volumeMounts:
            - name: bin
              mountPath: /usr/local/bin
            - name: units
              mountPath: /etc/systemd/system
            - name: configuration
              mountPath: /etc/5spot
            - name: record
              mountPath: /var/lib/5spot-reclaim-agent
            # The directory, because systemd replaces the socket in it when it re-executes itself.
            - name: systemd
              mountPath: /run/systemd
            - name: machine-id
              mountPath: /etc/machine-id
              readOnly: true
            # The pod's own volume, for the readiness probe. In a directory of the host, other users
            # could create the file first.
            - name: readiness
              mountPath: /run/5spot-installer
      volumes:
        - name: bin
          hostPath:
            path: /usr/local/bin
            type: DirectoryOrCreate
        - name: units
          hostPath:
            path: /etc/systemd/system
            type: DirectoryOrCreate
        - name: configuration
          hostPath:
            path: /etc/5spot
            type: DirectoryOrCreate
        - name: record
          hostPath:
            path: /var/lib/5spot-reclaim-agent
            type: DirectoryOrCreate
        - name: systemd
          hostPath:
            path: /run/systemd
            type: DirectoryOrCreate
        - name: machine-id
          hostPath:
            path: /etc/machine-id
            type: File
        - name: readiness
          emptyDir:
            medium: Memory
            sizeLimit: 1Mi
