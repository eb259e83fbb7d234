// Package timers implements disappearing messages (autodelete.go) and scheduled messages
// (scheduled.go), with a daily quota for the latter (quota.go).
package timers

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// Feature implements the Timers service.
var Feature = entity.Feature{Name: "timers", Parts: []entity.Part{
	entity.Command(setAutoDelete),
	entity.Query(autoDelete),
	entity.Command(expire),
	entity.After(onMessageSent),
	entity.Verify(pb.Kind_CONVERSATION, check),

	entity.Command(schedule),
	entity.Command(changeScheduled),
	entity.Command(cancelScheduled),
	entity.Query(scheduled),
	entity.Command(sendScheduled),
	entity.Before(beforeSend),
	entity.Command(finishScheduled),
	entity.After(onGroupDissolved),
	entity.Command(dropScheduled),
	entity.Before(beforeForgetPerson),
	entity.Query(quotaUsed),
	entity.Command(spendQuota),
}}

const day = 24 * time.Hour

var (
	autoDeleteStep = policy.NewDuration("auto_delete_step", day, policy.Setting[time.Duration]{Min: time.Second, Max: 30 * day,
		Profiles: map[string]time.Duration{"dev": time.Second},
		About: "is the granularity of auto-delete timers: a timer must be a multiple of it, up to auto_delete_max. The default " +
			"matches Telegram."})
	autoDeleteMax = policy.NewDuration("auto_delete_max", 365*day, policy.Setting[time.Duration]{Min: time.Second, Max: 3660 * day,
		About: "is the longest auto-delete timer that a conversation can set. The default matches Telegram."})
	maxScheduled = policy.NewInt("max_scheduled", 100, policy.Setting[int]{Unit: "messages", Min: 0, Max: 1000,
		About: "limits the number of scheduled messages per user in a conversation. The default matches Telegram."})
	maxScheduledKiB = policy.NewInt("max_scheduled_kib_per_day", 4096, policy.Setting[int]{Unit: "KiB", Min: 1, Max: 1 << 20,
		About: "limits the total size of the messages that a user can schedule for one UTC day, across all conversations. Each " +
			"message or change counts as at least 1 KiB, even if canceled. At the default, sending them all at once delays other" +
			" users by less than a second."})
	scheduleMax = policy.NewDuration("schedule_max", 365*day, policy.Setting[time.Duration]{Min: time.Minute, Max: 3660 * day,
		About: "is how far ahead a message can be scheduled. The default matches Telegram."})
)
