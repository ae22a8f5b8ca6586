package v1beta1

// IsReference reports whether a schedule provider decides when the schedule is open.
func (s *Schedule) IsReference() bool { return s.Name != "" }

// DisabledBy returns the field that is false, "spec.enabled" or "spec.schedule.enabled", or "" if
// the machine is enabled.
func (s *ScheduledMachineSpec) DisabledBy() string {
	switch {
	case s.Enabled != nil && !*s.Enabled:
		return "spec.enabled"
	case s.Schedule.Enabled != nil && !*s.Schedule.Enabled:
		return "spec.schedule.enabled"
	}
	return ""
}

// IsEnabled reports whether neither spec.enabled nor spec.schedule.enabled is false.
func (s *ScheduledMachineSpec) IsEnabled() bool { return s.DisabledBy() == "" }

// EnabledField returns the field that afterReclaim: DisableSchedule writes. It is the one that
// manifests have beside this form of schedule.
func (s *ScheduledMachineSpec) EnabledField() string {
	if s.Schedule.IsReference() {
		return "spec.enabled"
	}
	return "spec.schedule.enabled"
}

// EnabledPatch returns the value of "spec" in a JSON merge patch that sets EnabledField.
func (s *ScheduledMachineSpec) EnabledPatch(enabled bool) map[string]any {
	patch := map[string]any{"enabled": enabled}
	if s.Schedule.IsReference() {
		return patch
	}
	return map[string]any{"schedule": patch}
}
