package v1beta1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// Schedule defines when a machine is in its cluster: by days and hours, by several windows of them,
// by a cron expression, or by a reference to a schedule provider (apiVersion, kind and name).
// Without any of these, the schedule is closed, except before openUntil.
// +kubebuilder:validation:XValidation:rule="has(self.apiVersion) == has(self.kind) && has(self.kind) == has(self.name)",message="spec.schedule: a reference needs apiVersion, kind and name, for example apiVersion: spotschedules.5spot.finos.org/v1alpha1, kind: TimeBasedSpotSchedule, name: office-hours"
// +kubebuilder:validation:XValidation:rule="!has(self.name) || (!has(self.cron) && (!has(self.windows) || size(self.windows) == 0) && (!has(self.daysOfWeek) || size(self.daysOfWeek) == 0) && (!has(self.hoursOfDay) || size(self.hoursOfDay) == 0))",message="spec.schedule: a reference (apiVersion, kind, name) cannot be combined with daysOfWeek, hoursOfDay, windows or cron; keep one form"
// +kubebuilder:validation:XValidation:rule="!has(self.kind) || !(self.kind in ['TimeBasedSpotSchedule', 'CapitalMarketsSchedule']) || !has(self.timezone) || self.timezone == 'UTC'",message="spec.schedule.timezone: cannot be set with a schedule reference; set the time zone in the referenced schedule"
// +kubebuilder:validation:XValidation:rule="!has(self.cron) || ((!has(self.daysOfWeek) || size(self.daysOfWeek) == 0) && (!has(self.hoursOfDay) || size(self.hoursOfDay) == 0))",message="spec.schedule: cron cannot be combined with daysOfWeek or hoursOfDay; keep one form, for example cron: '* 9-17 * * 1-5'"
// +kubebuilder:validation:XValidation:rule="!has(self.windows) || size(self.windows) == 0 || (!has(self.cron) && (!has(self.daysOfWeek) || size(self.daysOfWeek) == 0) && (!has(self.hoursOfDay) || size(self.hoursOfDay) == 0))",message="spec.schedule: windows cannot be combined with cron, daysOfWeek or hoursOfDay; move the days and hours into a window, for example windows: [{daysOfWeek: [mon-fri], hoursOfDay: ['19-6']}]"
// +kubebuilder:validation:XValidation:rule="has(self.name) || has(self.cron) || (has(self.windows) && size(self.windows) > 0) || (has(self.daysOfWeek) && size(self.daysOfWeek) > 0) == (has(self.hoursOfDay) && size(self.hoursOfDay) > 0)",message="spec.schedule: give daysOfWeek and hoursOfDay, for example daysOfWeek: [mon-fri], hoursOfDay: ['9-17'], or windows, or cron, or a reference"
type Schedule struct {
	// apiVersion is the API version of the schedule provider, for example
	// spotschedules.5spot.finos.org/v1alpha1.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^spotschedules[.]5spot[.]finos[.]org/[A-Za-z0-9][A-Za-z0-9.-]*$')",message="spec.schedule.apiVersion: the group must be spotschedules.5spot.finos.org, for example spotschedules.5spot.finos.org/v1alpha1"
	APIVersion string `json:"apiVersion,omitempty"`

	// kind is the kind of the schedule provider, for example TimeBasedSpotSchedule.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.matches('^[A-Z][A-Za-z0-9]*$')",message="spec.schedule.kind: must be CamelCase, for example TimeBasedSpotSchedule"
	Kind string `json:"kind,omitempty"`

	// name is the name of the schedule provider, in the namespace of the ScheduledMachine.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')",message="spec.schedule.name: must be a valid object name, for example office-hours"
	Name string `json:"name,omitempty"`

	// daysOfWeek lists the days on which the schedule is open. An item is a day (mon), a range
	// (mon-fri), or several of these separated by commas. A range can wrap around (fri-mon).
	// +optional
	// +listType=atomic
	DaysOfWeek DaysOfWeek `json:"daysOfWeek,omitempty"`

	// hoursOfDay lists the hours in which the schedule is open. An item is an hour (9), a range
	// (9-17), or several of these separated by commas. A range includes its last hour, so 9-17 ends at
	// 18:00, and can wrap around midnight (22-6).
	// +optional
	// +listType=atomic
	HoursOfDay HoursOfDay `json:"hoursOfDay,omitempty"`

	// windows lists several pairs of daysOfWeek and hoursOfDay. The schedule is open during each
	// window. This field cannot be combined with daysOfWeek, hoursOfDay or cron.
	// +optional
	// +kubebuilder:validation:MaxItems=16
	// +listType=atomic
	Windows []Window `json:"windows,omitempty"`

	// except lists dates on which the schedule stays closed, from midnight to midnight in the
	// schedule's time zone. An item is a date (2026-12-24) or an inclusive range
	// (2026-12-24/2027-01-02). Kustomize turns an unquoted date into 2026-12-24T00:00:00Z, which is
	// accepted as the same date.
	// +optional
	// +kubebuilder:validation:MaxItems=100
	// +kubebuilder:validation:items:MaxLength=21
	// +kubebuilder:validation:items:XValidation:rule="(self + '/').matches('^((20[0-9]{2}-((0[13578]|1[02])-(0[1-9]|[12][0-9]|3[01])|(0[469]|11)-(0[1-9]|[12][0-9]|30)|02-(0[1-9]|1[0-9]|2[0-8]))|20([02468][048]|[13579][26])-02-29)(T00:00:00Z)?/){1,2}$')",message="spec.schedule.except: must be a valid date or date range, for example 2026-12-24 or 2026-12-24/2027-01-02"
	// +kubebuilder:validation:items:XValidation:rule="size(self) < 21 || self.substring(0, 10) <= self.substring(11)",message="spec.schedule.except: a range must begin with the earlier date, for example 2026-12-24/2027-01-02"
	// +listType=set
	Except []string `json:"except,omitempty"`

	// openUntil opens the schedule once, from now until this time, for example 2026-12-24T18:00:00Z. A
	// date in except, a disabled schedule, the kill switch and the hold after a reclaim still keep the
	// machine out.
	// +optional
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:Format=date-time
	// +kubebuilder:validation:Pattern=`^2[0-9]{3}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,9})?(Z|[+-][01][0-9]:[0-5][0-9])$`
	OpenUntil *metav1.Time `json:"openUntil,omitempty"`

	// cron is a cron expression with five fields. The schedule is open during every minute that
	// matches. This field cannot be combined with daysOfWeek, hoursOfDay or windows.
	// +optional
	// +kubebuilder:validation:MaxLength=256
	// +kubebuilder:validation:XValidation:rule="self.matches('^[ \\\\t]*[0-9A-Za-z*,/?-]+([ \\\\t]+[0-9A-Za-z*,/?-]+){4}[ \\\\t]*$')",message="spec.schedule.cron: must have five fields (minute, hour, day of month, month and day of week), for example '* 9-17 * * 1-5'"
	Cron string `json:"cron,omitempty"`

	// timezone is the IANA name of the schedule's time zone, for example Europe/Berlin. A new machine
	// with an owner needs it, unless its schedule is a reference. If unset, the zone is UTC. For a
	// referenced TimeBasedSpotSchedule or CapitalMarketsSchedule, set the time zone in that object.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=64
	Timezone string `json:"timezone,omitempty"`

	// enabled controls whether the schedule is in effect. If false, the machine is drained, removed
	// and kept out of the cluster.
	// +optional
	// +kubebuilder:default=true
	Enabled *bool `json:"enabled,omitempty"`
}

// IsEmpty reports whether the schedule has neither hours of its own nor a reference. Only openUntil
// opens such a schedule.
func (s Schedule) IsEmpty() bool {
	return !s.IsReference() && s.Cron == "" && len(s.Windows)+len(s.DaysOfWeek)+len(s.HoursOfDay) == 0
}

// Window is a pair of days and hours. The schedule is open in the listed hours of the listed days.
type Window struct {
	// daysOfWeek lists the window's days, in the format of spec.schedule.daysOfWeek.
	// +required
	// +kubebuilder:validation:MinItems=1
	// +listType=atomic
	DaysOfWeek DaysOfWeek `json:"daysOfWeek"`

	// hoursOfDay lists the window's hours, in the format of spec.schedule.hoursOfDay.
	// +required
	// +kubebuilder:validation:MinItems=1
	// +listType=atomic
	HoursOfDay HoursOfDay `json:"hoursOfDay"`
}

// DaysOfWeek is a list of days (mon) and ranges of days (mon-fri, fri-mon).
// +kubebuilder:validation:MaxItems=7
// +kubebuilder:validation:items:MaxLength=64
// +kubebuilder:validation:items:XValidation:rule="self.lowerAscii().matches('^ *(mon|tue|wed|thu|fri|sat|sun)( *- *(mon|tue|wed|thu|fri|sat|sun))?( *, *(mon|tue|wed|thu|fri|sat|sun)( *- *(mon|tue|wed|thu|fri|sat|sun))?)* *$')",message="daysOfWeek: must be days or ranges of days, for example mon-fri or sat,sun"
type DaysOfWeek []string

// HoursOfDay is a list of hours (9) and inclusive ranges of hours (9-17, 22-6).
// +kubebuilder:validation:MaxItems=24
// +kubebuilder:validation:items:MaxLength=96
// +kubebuilder:validation:items:XValidation:rule="self.matches('^ *([01]?[0-9]|2[0-3])( *- *([01]?[0-9]|2[0-3]))?( *, *([01]?[0-9]|2[0-3])( *- *([01]?[0-9]|2[0-3]))?)* *$')",message="hoursOfDay: must be hours from 0 to 23 or ranges of hours, for example 9-17 or 22-6"
type HoursOfDay []string

// SpotScheduleStatus is the last known state of the schedule provider. While the provider cannot be
// resolved, this state stays in effect until activeUntil.
type SpotScheduleStatus struct {
	// resolved is true if the controller could determine whether the provider is active.
	Resolved bool `json:"resolved"`
	// active is the last known state of the provider. It is unset until the provider is first
	// resolved.
	// +optional
	Active *bool `json:"active,omitempty"`
	// activeUntil is when the provider's active period ends, if that is known. If the provider cannot
	// be resolved at that time, the schedule closes.
	// +optional
	ActiveUntil *metav1.Time `json:"activeUntil,omitempty"`
	// reason explains why the provider cannot be resolved. Otherwise the value is Resolved.
	// +optional
	Reason string `json:"reason,omitempty"`
	// message explains the reason.
	// +optional
	Message string `json:"message,omitempty"`
	// providerGeneration is the generation of the provider that this state is based on.
	// +optional
	ProviderGeneration *int64 `json:"providerGeneration,omitempty"`
	// lastTransitionTime is when active last changed.
	// +optional
	LastTransitionTime *metav1.Time `json:"lastTransitionTime,omitempty"`
}
