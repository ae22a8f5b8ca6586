# A workstation that joins without the Internet. See docs/guides/offline.md.
apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
  name: ws-offline
  namespace: team-a
spec:
  clusterName: team-a-child
  schedule:
    windows:
      - {daysOfWeek: [mon-fri], hoursOfDay: ["19-6"]}
    timezone: Europe/Zurich
  killIfCommands: ["comm:idea", "comm:fsnotifier", "com.intellij.idea.Main", "/reaper SteamLaunch"]
  afterReclaim: Return
  machineTemplate:
    version: v1.37.4+k0s.0
  bootstrapSpec:
    apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
    kind: K0sWorkerConfig
    spec:
      # Uses the host's /usr/local/bin/k0s. To download k0s from your server, set downloadURL instead.
      preInstalledK0s: true
      files:
        # Imports images from a bundle on the host. The clean-up deletes only the link.
        - path: /etc/systemd/system/k0sworker.service.d/20-image-bundle.conf
          permissions: "0644"
          content: |
            [Service]
            ExecStartPre=/bin/ls -L /opt/k0s/images.tar
            ExecStartPre=/bin/mkdir -p /var/lib/k0s/images
            ExecStartPre=/bin/ln -sf /opt/k0s/images.tar /var/lib/k0s/images/5spot-bundle.tar
        # Pulls all other images from a mirror. Before k0s 1.36, use version 2 and the plugin
        # "io.containerd.grpc.v1.cri".
        - path: /etc/k0s/containerd.d/mirror.toml
          permissions: "0644"
          content: |
            version = 3
            [plugins."io.containerd.cri.v1.images".registry]
            config_path = "/etc/k0s/containerd.d/mirror"
        - path: /etc/k0s/containerd.d/mirror/_default/hosts.toml
          permissions: "0644"
          content: |
            [host."https://mirror.example.org"]
            capabilities = ["pull", "resolve"]
  infrastructureSpec:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
    kind: RemoteMachine
    spec:
      address: 192.0.2.24
      port: 22
      user: root
      sshKeyRef:
        name: ws-offline-ssh
