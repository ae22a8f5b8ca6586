- failure: failed to upload file
  message: 'The SSH user may not write to the host. A user other than root needs useSudo
    in spec.infrastructureSpec.spec, and sudo without a password. Try: ssh USER@ADDRESS
    sudo -n test -w /etc'
  reason: HostNotWritable
- failure: 'BootstrapExecSucceeded is False: '
  message: 'The join has failed for an unknown cause, because k0smotron does not report
    it. The owner may have refused it, so the Machine is kept and the join is retried.
    On the host, see: sudo journalctl -t 5spot-join. If that shows no refusal, see
    the log of k0smotron''s infrastructure controller'
  reason: UnknownCause
- failure: Process exited with status 75
  message: A program of spec.killIfCommands runs on the host. The machine joins when
    the program exits. On the host, sudo journalctl -t 5spot-join names the process
  reason: ProgramRuns
- failure: Process exited with status 76
  message: The owner has created /etc/5spot/keep on the host. The machine joins when
    that file is deleted
  reason: KeptByOwner
- failure: Process exited with status 77
  message: 'The check of the host before the join did not pass. On the host, the details
    are in: sudo journalctl -t 5spot-join'
  reason: HostUnchecked
- failure: Process exited with status 103
  message: The host runs on battery. The machine joins when the host is plugged in
  reason: OnBattery
- failure: Process exited with status 104
  message: The owner's programs leave pods less than 256Mi of memory. The machine
    joins when memory is free
  reason: MemoryInUse
- failure: Process exited with status 105
  message: 'The host''s disk is too full for the kubelet to accept pods. Free some
    space, or lower --eviction-hard in --kubelet-extra-args in spec.bootstrapSpec.
    On the host, the details are in: sudo journalctl -t 5spot-join'
  reason: DiskFull
- failure: Process exited with status 106
  message: 'kube-router would change the host''s firewall, which has nftables rules
    that iptables cannot save and restore. Move those rules to another table, or set
    spec.hostNetworking to Dedicated. On the host, the details are in: sudo journalctl
    -t 5spot-join'
  reason: FirewallAtRisk
- failure: Process exited with status 107
  message: 'The host cannot test whether kube-router would change its firewall, because
    a program is missing, fails or is too old (iptables before 1.8.9). Install, repair
    or upgrade the program that the journal names, or set spec.hostNetworking to Dedicated.
    On the host, the details are in: sudo journalctl -t 5spot-join'
  reason: FirewallUntested
- failure: Process exited with status 108
  message: 'A program on the host uses the kubelet''s port. Set --port in --kubelet-extra-args
    in spec.bootstrapSpec, or ask the host''s owner to free the port. On the host,
    the details are in: sudo journalctl -t 5spot-join'
  reason: PortInUse
- failure: Process exited with status 109
  message: The host already has a k0s that was not installed for this machine. Check
    the address in spec.infrastructureSpec. If it is right, ask the host's owner,
    because that k0s may be in use, and a reset deletes all its data. See docs/on-call.md#another-k0s-on-the-host
  reason: OtherK0s
- failure: Process exited with status 110
  message: Another Kubernetes installation on the host uses /var/lib/kubelet. Remove
    --kubelet-root-dir or --root-dir from spec.bootstrapSpec
  reason: OtherKubelet
- failure: Process exited with status 111
  message: 'A directory of k0s on the host contains other files, which the clean-up
    would delete. Move those files and any mount below the directory, or choose an
    empty directory in spec.bootstrapSpec. On the host, the details are in: sudo journalctl
    -t 5spot-join'
  reason: ForeignFiles
- failure: Process exited with status 112
  message: The memory reserve leaves pods less than 256Mi on the host. Set a lower
    spec.memoryReserve, or reserve fewer huge pages on the host
  reason: ReserveTooLarge
- failure: Process exited with status 113
  message: 'spec.hostIsolation needs a mount namespace, which the host cannot provide.
    Correct the host, or lower spec.hostIsolation to Mounts. On the host, the details
    are in: sudo journalctl -t 5spot-join'
  reason: NoMountNamespace
- failure: Process exited with status 114
  message: 'spec.hostIsolation hides a file that k0s needs. Choose another directory
    in spec.bootstrapSpec. On the host, the details are in: sudo journalctl -t 5spot-join'
  reason: PathHidden
- failure: Process exited with status 115
  message: spec.hostIsolation Full needs the program nft and Linux 5.5 or later on
    the host. Install them, or lower spec.hostIsolation to Files
  reason: NoNftables
- failure: Process exited with status 116
  message: 'The join cannot install its files on the host. Make /etc and /var/lib
    writable. On the host, the details are in: sudo journalctl -t 5spot-join'
  reason: WriteFailed
- failure: Process exited with status 117
  message: 'The k0s of an earlier loan cannot be removed from the host. On the host,
    the details are in: sudo journalctl -t 5spot-join'
  reason: ResetFailed
- failure: Process exited with status 118
  message: 'The host lacks a standard program that the join needs. Install that program.
    On the host, the details are in: sudo journalctl -t 5spot-join'
  reason: ToolMissing
- failure: Process exited with status 119
  message: 'During a loan, the host''s iptables would list the owner''s rules without
    their ports, and saving them would open all ports. Upgrade iptables on the host,
    or set spec.hostNetworking to Dedicated. On the host, the details are in: sudo
    journalctl -t 5spot-join'
  reason: FirewallUnlisted
