package botapi

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Published receives the events and signals of user entities on every node, in order. It does not block.
func (s *Service) Published(e *entity.Event) {
	switch body := e.Body.(type) {
	case *pb.BotUpdatesPending:
		if body.Webhook {
			s.webhooks.wake(e.Ref)
		} else {
			s.polls.wake(e.Ref)
		}
	case *pb.InlineQueryStarted:
		s.inline.add(e.Ref, body)
	case *pb.InlineQueryAnswered:
		s.inline.deliver(body)
	case *pb.BotPollStarted:
		s.polls.started(e.Ref, body.PollId)
	case *pb.BotWebhookChanged, *pb.AccountErased:
		s.webhooks.cancel(e.Ref)
		s.polls.wake(e.Ref)
	case *pb.BotChanged:
		s.polls.wake(e.Ref)
	}
}

// ConcernsAllNodes reports whether Published needs an event on the nodes of other replica sets, where a bot
// may be polling or a user may be waiting for an inline answer.
func ConcernsAllNodes(e *entity.Event) bool {
	switch body := e.Body.(type) {
	case *pb.BotUpdatesPending:
		return !body.Webhook
	case *pb.InlineQueryStarted, *pb.InlineQueryAnswered, *pb.BotPollStarted, *pb.BotWebhookChanged, *pb.AccountErased, *pb.BotChanged:
		return true
	}
	return false
}

// SignalsLost makes all waiting polls check their queues, because this node may have missed signals.
func (s *Service) SignalsLost() { s.polls.wakeAll() }

// StepDown ends webhook deliveries on a node that is no longer the leader.
func (s *Service) StepDown() { s.webhooks.cancelAll() }

// A wakeup is a channel with room for one pending notification.
type wakeup chan struct{}

func newWakeup() wakeup { return make(wakeup, 1) }

func (w wakeup) notify() {
	select {
	case w <- struct{}{}:
	default:
	}
}
