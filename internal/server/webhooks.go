package server

import (
	"cmp"
	"context"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/tenancy"
	"kith.example/internal/outbound"
	"kith.example/internal/service/webhooks"
	"kith.example/internal/tenantconf"
)

func (n *Node) webhookService() service {
	return service{
		Open: func() (err error) {
			n.Webhooks, err = webhooks.New(webhooks.Config{
				Registry: n.registry, Tenants: n.Tenants, Webhook: func(t *tenancy.Tenant) outbound.Webhook { return tenantconf.Of(t).Webhook },
				Version: Version, Log: n.Log, Metrics: n.Metrics, SignedAt: n.estimatedTime,
				Callbacks: func(t *tenancy.Tenant) map[string]outbound.Callback { return tenantconf.Of(t).Callbacks }, App: n.callbackApp,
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

// callbackApp returns a tenant's app key and the prefix of its file URLs. The public URL can depend on the
// listener's port, so it waits for the listener until ctx ends.
func (n *Node) callbackApp(ctx context.Context, number entity.Tenant) (appKey, filesURL string) {
	select {
	case <-n.Socket.Started():
	case <-ctx.Done():
		return "", ""
	}
	t := n.Tenants.Get(number)
	if t == nil {
		return "", ""
	}
	org, app := cmp.Or(t.Org, t.Name), cmp.Or(t.App, t.Name)
	return org + "#" + app, strings.TrimRight(n.PublicURL(t.Name), "/") + "/" + org + "/" + app + "/chatfiles/"
}
