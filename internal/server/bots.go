package server

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/session"
	"kith.example/internal/service/botapi"
)

func (n *Node) botService() service {
	return service{
		Open: func() (err error) {
			n.Bots, err = botapi.New(botapi.Deps{
				Registry: n.registry, Node: n.Host, Tenants: n.Tenants, Files: n.Files, Pool: n.outbound,
				Requests: n.requests, Now: monotonicNow, Log: n.Log, Metrics: n.Metrics, PublicURL: n.PublicURL,
				LongPolls:     func() httpapi.LongPollBudget { return n.Socket },
				SendsWebhooks: n.sendsWebhooks,
				RecordUse:     func(user entity.Caller) { n.hub.Activity.Record(user) },
			})
			return err
		},
		Mount: func(h *httpapi.Server) error { return n.Bots.Mount(h) },
		Start: func() error {
			n.Bots.Start()
			return nil
		},
		StepDown: func() { n.Bots.StepDown() },
		Stop:     infallible(func() { n.Bots.Stop() }), StopAt: stopRequests,
	}
}

// sendsWebhooks reports whether this node makes the requests that an entity's signals cause.
func (n *Node) sendsWebhooks(ref entity.Ref) bool {
	return !n.Config.Rehearsal && n.Host.Leading() != nil && n.Host.Owns(ref)
}

// eventListener passes the host's events and signals to the sessions, the Bot API and callbacks.
type eventListener struct {
	*session.Hub
	node *Node
}

// Published implements host.Listener.
func (l eventListener) Published(e *entity.Event) {
	l.Hub.Published(e)
	if e.Ref.Kind == pb.Kind_USER {
		l.node.Bots.Published(e)
	}
	if said, ok := e.Body.(*pb.RoomMessage); ok && l.node.sendsWebhooks(e.Ref) {
		l.node.Webhooks.HandleRoomMessage(e, said)
	}
}

// ConcernsAllNodes implements cluster.NodeSessions. A bot can poll any node.
func (eventListener) ConcernsAllNodes(e *entity.Event) bool { return botapi.ConcernsAllNodes(e) }

// SignalsLost implements cluster.Sessions.
func (l eventListener) SignalsLost() {
	l.Hub.SignalsLost()
	l.node.Bots.SignalsLost()
}
