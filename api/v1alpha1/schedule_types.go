package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// Schedule defines when a machine is in its cluster: by days and hours, by several windows of them,
// by a cron expression, or by a reference to a schedule provider (apiVersion, kind and name).
// +kubebuilder:validation:XValidation:rule="has(self.apiVersion) == has(self.kind) && has(self.kind) == has(self.name)",message="spec.schedule: a reference needs apiVersion, kind and name, for example apiVersion: spotschedules.5spot.finos.org/v1alpha1, kind: TimeBasedSpotSchedule, name: office-hours"
// +kubebuilder:validation:XValidation:rule="!has(self.name) || (!has(self.cron) && (!has(self.windows) || size(self.windows) == 0) && (!has(self.daysOfWeek) || size(self.daysOfWeek) == 0) && (!has(self.hoursOfDay) || size(self.hoursOfDay) == 0))",message="spec.schedule: a reference (apiVersion, kind, name) excludes daysOfWeek, hoursOfDay, windows and cron; keep one form"
// +kubebuilder:validation:XValidation:rule="!has(self.kind) || !(self.kind in ['TimeBasedSpotSchedule', 'CapitalMarketsSchedule']) || !has(self.timezone) || self.timezone == 'UTC'",message="spec.schedule.timezone: the time zone of the referenced schedule counts; set it there, and remove it here"
// +kubebuilder:validation:XValidation:rule="!has(self.cron) || ((!has(self.daysOfWeek) || size(self.daysOfWeek) == 0) && (!has(self.hoursOfDay) || size(self.hoursOfDay) == 0))",message="spec.schedule: cron excludes daysOfWeek and hoursOfDay; keep one form, for example cron: '* 9-17 * * 1-5'"
// +kubebuilder:validation:XValidation:rule="!has(self.windows) || size(self.windows) == 0 || (!has(self.cron) && (!has(self.daysOfWeek) || size(self.daysOfWeek) == 0) && (!has(self.hoursOfDay) || size(self.hoursOfDay) == 0))",message="spec.schedule: windows excludes cron, daysOfWeek and hoursOfDay; move the days and hours into a window, for example windows: [{daysOfWeek: [mon-fri], hoursOfDay: ['19-6']}]"
// +kubebuilder:validation:XValidation:rule="has(self.name) || has(self.cron) || (has(self.windows) && size(self.windows) > 0) || (has(self.daysOfWeek) && has(self.hoursOfDay) && size(self.daysOfWeek) > 0 && size(self.hoursOfDay) > 0)",message="spec.schedule: give daysOfWeek and hoursOfDay, for example daysOfWeek: [mon-fri], hoursOfDay: ['9-17'], or windows, or cron, or a reference"
type Schedule struct {
	// apiVersion of the object that spec.schedule refers to, for example
	// spotschedules.5spot.finos.org/v1alpha1.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^spotschedules[.]5spot[.]finos[.]org/[A-Za-z0-9][A-Za-z0-9.-]*$')",message="spec.schedule.apiVersion: the group must be spotschedules.5spot.finos.org, for example spotschedules.5spot.finos.org/v1alpha1"
	APIVersion string `json:"apiVersion,omitempty"`

	// kind of that object, for example TimeBasedSpotSchedule.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.matches('^[A-Z][A-Za-z0-9]*$')",message="spec.schedule.kind: CamelCase, for example TimeBasedSpotSchedule"
	Kind string `json:"kind,omitempty"`

	// name of that object, in the namespace of the ScheduledMachine.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')",message="spec.schedule.name: the name of an object, for example office-hours"
	Name string `json:"name,omitempty"`

	// daysOfWeek lists days (mon), ranges (mon-fri, fri-mon wraps), or both separated by commas.
	// +optional
	// +listType=atomic
	DaysOfWeek DaysOfWeek `json:"daysOfWeek,omitempty"`

	// hoursOfDay lists hours (9), ranges (9-17 ends at 18:00, 22-6 wraps), or both separated by
	// commas.
	// +optional
	// +listType=atomic
	HoursOfDay HoursOfDay `json:"hoursOfDay,omitempty"`

	// windows lists several pairs of daysOfWeek and hoursOfDay; the machine is active in each of them.
	// Excludes daysOfWeek, hoursOfDay and cron.
	// +optional
	// +kubebuilder:validation:MaxItems=16
	// +listType=atomic
	Windows []Window `json:"windows,omitempty"`

	// except lists dates on which the machine is not active, from midnight to midnight in timezone:
	// one date (2026-12-24), or the first and the last of several (2026-12-24/2027-01-02).
	// 2026-12-24T00:00:00Z, which kustomize makes of a date without quotes, is the same date.
	// +optional
	// +kubebuilder:validation:MaxItems=100
	// +kubebuilder:validation:items:MaxLength=21
	// +kubebuilder:validation:items:XValidation:rule="(self + '/').matches('^((20[0-9]{2}-((0[13578]|1[02])-(0[1-9]|[12][0-9]|3[01])|(0[469]|11)-(0[1-9]|[12][0-9]|30)|02-(0[1-9]|1[0-9]|2[0-8]))|20([02468][048]|[13579][26])-02-29)(T00:00:00Z)?/){1,2}$')",message="spec.schedule.except: a date that exists, or the first and the last of several, for example 2026-12-24 or 2026-12-24/2027-01-02"
	// +kubebuilder:validation:items:XValidation:rule="size(self) < 21 || self.substring(0, 10) <= self.substring(11)",message="spec.schedule.except: the first date of a range is the earlier one, for example 2026-12-24/2027-01-02"
	// +listType=set
	Except []string `json:"except,omitempty"`

	// openUntil opens the schedule once, from now until this time, for example 2026-12-24T18:00:00Z.
	// except, enabled, spec.killSwitch and the hold after a reclaim take precedence.
	// +optional
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:Format=date-time
	// +kubebuilder:validation:Pattern=`^2[0-9]{3}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,9})?(Z|[+-][01][0-9]:[0-5][0-9])$`
	OpenUntil *metav1.Time `json:"openUntil,omitempty"`

	// cron is a cron expression with five fields; the machine is active in every minute that matches.
	// Excludes daysOfWeek, hoursOfDay and windows.
	// +optional
	// +kubebuilder:validation:MaxLength=256
	// +kubebuilder:validation:XValidation:rule="self.matches('^[ \\\\t]*[0-9A-Za-z*,/?-]+([ \\\\t]+[0-9A-Za-z*,/?-]+){4}[ \\\\t]*$')",message="spec.schedule.cron: five fields, minute, hour, day of month, month and day of week, for example '* 9-17 * * 1-5'"
	Cron string `json:"cron,omitempty"`

	// timezone is the IANA name of the schedule's time zone, for example Europe/Berlin.
	// A referenced TimeBasedSpotSchedule or CapitalMarketsSchedule has its own.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:default=UTC
	Timezone string `json:"timezone,omitempty"`

	// enabled set to false drains and removes the machine, and keeps it out of the cluster until it is
	// true.
	// +optional
	// +kubebuilder:default=true
	Enabled *bool `json:"enabled,omitempty"`
}

// Window is a pair of days and hours. The machine is active in the listed hours of the listed days.
type Window struct {
	// daysOfWeek is as in spec.schedule.
	// +required
	// +kubebuilder:validation:MinItems=1
	// +listType=atomic
	DaysOfWeek DaysOfWeek `json:"daysOfWeek"`

	// hoursOfDay is as in spec.schedule.
	// +required
	// +kubebuilder:validation:MinItems=1
	// +listType=atomic
	HoursOfDay HoursOfDay `json:"hoursOfDay"`
}

// DaysOfWeek lists days (mon), ranges (mon-fri, fri-mon wraps), or both separated by commas.
// +kubebuilder:validation:MaxItems=7
// +kubebuilder:validation:items:MaxLength=64
// +kubebuilder:validation:items:XValidation:rule="self.lowerAscii().matches('^ *(mon|tue|wed|thu|fri|sat|sun)( *- *(mon|tue|wed|thu|fri|sat|sun))?( *, *(mon|tue|wed|thu|fri|sat|sun)( *- *(mon|tue|wed|thu|fri|sat|sun))?)* *$')",message="daysOfWeek: days and ranges of days, for example mon-fri or sat,sun"
type DaysOfWeek []string

// HoursOfDay lists hours (9), ranges (9-17 ends at 18:00, 22-6 wraps), or both separated by commas.
// +kubebuilder:validation:MaxItems=24
// +kubebuilder:validation:items:MaxLength=96
// +kubebuilder:validation:items:XValidation:rule="self.matches('^ *([01]?[0-9]|2[0-3])( *- *([01]?[0-9]|2[0-3]))?( *, *([01]?[0-9]|2[0-3])( *- *([01]?[0-9]|2[0-3]))?)* *$')",message="hoursOfDay: hours 0 to 23 and ranges, for example 9-17 or 22-6"
type HoursOfDay []string

// SpotScheduleStatus is the last answer of the object that spec.schedule refers to. While the object
// gives none, the last one counts, up to activeUntil.
type SpotScheduleStatus struct {
	// resolved is true if the object gave an answer.
	Resolved bool `json:"resolved"`
	// active is the last answer. It is unset until there is one.
	// +optional
	Active *bool `json:"active,omitempty"`
	// activeUntil is when the last answer ends, if it is active and its end is known. Without a new
	// answer, the schedule is closed from then on.
	// +optional
	ActiveUntil *metav1.Time `json:"activeUntil,omitempty"`
	// reason why there is no answer, or Resolved.
	// +optional
	Reason string `json:"reason,omitempty"`
	// message explains the reason.
	// +optional
	Message string `json:"message,omitempty"`
	// providerGeneration is the generation of the object that the answer is based on.
	// +optional
	ProviderGeneration *int64 `json:"providerGeneration,omitempty"`
	// lastTransitionTime is when active last changed.
	// +optional
	LastTransitionTime *metav1.Time `json:"lastTransitionTime,omitempty"`
}
