package server

import (
	"context"

	"kith.example/actors/host"
	"kith.example/actors/tenancy"
	"kith.example/internal/outbound"
	"kith.example/internal/service/webhooks"
)

func (n *Node) webhookService() service {
	return service{
		Open: func() (err error) {
			n.Webhooks, err = webhooks.New(webhooks.Config{
				Registry: n.registry, Tenants: n.Tenants, Webhook: func(t *tenancy.Tenant) outbound.Webhook { return settingsOf(t).Webhook },
				Version: Version, Log: n.Log, Metrics: n.Metrics, SignedAt: n.estimatedTime,
				Callbacks: func(t *tenancy.Tenant) map[string]outbound.Callback { return settingsOf(t).Callbacks }, App: n.callbackApp,
				Online: n.Host.OnlineUsers,
			})
			return err
		},
		Consumers: func() map[string]host.Consumer {
			all := map[string]host.Consumer{webhooks.ConsumerName: n.Webhooks}
			for _, id := range outbound.CallbackIDs {
				all[webhooks.CallbackConsumerName(id)] = webhooks.CallbackConsumer{Worker: n.Webhooks, ID: id}
			}
			return all
		},
		Start: func() error {
			n.Webhooks.Serve(localSubmitter{n.Host})
			return nil
		},
		StepDown: func() { n.Webhooks.Yield() },
		Stop: func(ctx context.Context) error {
			n.Webhooks.Stop(ctx)
			return nil
		},
	}
}
