// Package schedule evaluates spec.schedule: whether an instant is covered, and when that next changes.
// It does no I/O and takes the time as a value. It ignores spec.schedule.enabled.
//
// # What counts as covered
//
// The wall clock of the zone decides. With daysOfWeek and hoursOfDay an instant is covered when its
// weekday and its hour are both listed, each by itself. hoursOfDay 9-17 includes the hour 17 and so
// ends at 18:00. A range that wraps is the same as listing its hours: daysOfWeek [fri] with hoursOfDay
// [22-6] covers Friday from 00:00 to 07:00 and from 22:00 to midnight. The small hours belong to the
// calendar day they lie in, not to the evening before; to keep a machine through Friday night, list
// sat as well.
//
// With windows, an instant is covered when one of them covers it. Windows that touch or overlap have
// no edge between them.
//
// Nothing is covered on a date of except, from its midnight to the next: with except [2026-12-24], a
// night that began on 23 December ends at 00:00.
//
// With cron, every minute that the five fields match is covered, from its first to its last second:
// "* 9-17 * * 1-5" is a window, "0 9-17 * * 1-5" is one minute an hour. When day of month and day of
// week are both restricted, one of them is enough; a field that begins with *, such as */2, does not
// count as restricted, as in crontab. Sunday is 0 or 7. Ranges wrap: 22-6, sat-sun.
//
// Before openUntil, everything is covered but the dates of except. A schedule without hours
// covers nothing else.
//
// When clocks go forward, the hours they skip do not happen; when they go back, the hours they repeat
// happen twice.
package schedule
