// Package timers implements disappearing messages (autodelete.go) and scheduled messages
// (scheduled.go), with a daily quota for the latter (quota.go).
package timers

import (
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
)

// Feature is timers.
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
		About: "is the unit of the time after which a conversation deletes its messages: it can be a multiple of this, up to auto_delete_max. " +
			"24 h, as in Telegram."})
	autoDeleteMax = policy.NewDuration("auto_delete_max", 365*day, policy.Setting[time.Duration]{Min: time.Second, Max: 3660 * day,
		About: "is the longest time after which a conversation can delete its messages. 365 d, as in Telegram."})
	maxScheduled = policy.NewInt("max_scheduled", 100, policy.Setting[int]{Unit: "messages", Min: 0, Max: 1000,
		About: "bounds one person's scheduled messages in a conversation. 100, as in Telegram."})
	maxScheduledKiB = policy.NewInt("max_scheduled_kib_per_day", 4096, policy.Setting[int]{Unit: "KiB", Min: 1, Max: 1 << 20,
		About: "bounds what one person can schedule for one day in UTC, in all conversations together. Each message and each change counts " +
			"as at least 1 KiB, even if it is cancelled. 4,096: if all of it is due at once, nobody else waits for a second."})
	scheduleMax = policy.NewDuration("schedule_max", 365*day, policy.Setting[time.Duration]{Min: time.Minute, Max: 3660 * day,
		About: "is how far ahead a message can be scheduled. 365 d, as in Telegram."})
)
