package console

import (
	"slices"
	"time"

	"kith.example/actors/cluster"
	"kith.example/actors/entity"
	"kith.example/internal/monitor"
	"kith.example/internal/service/webhooks"
)

// otherSets holds the calls to the leaders of the other replica sets. They omit unreachable sets, because
// operators need the console most during an outage.
type otherSets struct {
	problems func(none) []setProblems
	webhook  func(entity.Tenant) []webhooks.Status
	resume   func(entity.Tenant) []none
	resend   func(entity.JournalEntry) []none
}

// RegisterRPCs connects the console to those of the other replica sets. Call it once, before the first request.
func (c *Console) RegisterRPCs() {
	c.others = otherSets{
		problems: cluster.AtOtherLeaders(c.Host, problemsMethod, c.problems),
		webhook: cluster.AtOtherLeaders(c.Host, webhookStatusMethod, func(t entity.Tenant) webhooks.Status {
			s, _ := c.Webhooks.Status(t)
			return s
		}),
		resume: cluster.AtOtherLeaders(c.Host, resumeWebhookMethod, func(t entity.Tenant) none {
			c.Webhooks.Resume(t)
			return none{}
		}),
		resend: cluster.AtOtherLeaders(c.Host, resendWebhookMethod, c.resend),
	}
}

// setProblems is one replica set's part of the overview.
type setProblems struct {
	Notices     []monitor.Notice
	DeadLetters int
}

func (c *Console) problems(none) setProblems {
	notices := slices.Clone(c.notices.Get(c.Host.Served, time.Now(), c.tenantNotices))
	letters, err := c.Host.CountDeadLetters(maxCounted)
	if err != nil { // Still return the overview, which matters most when the store is damaged.
		notices = append(notices, monitor.Notice{What: "The dead letters cannot be read", Why: err.Error(), Page: "log"})
	}
	return setProblems{notices, letters}
}
