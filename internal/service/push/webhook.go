package push

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"kith.example/internal/legal/processors"
	"kith.example/internal/outbound"
)

// webhook posts notifications to a tenant's endpoint in the Standard Webhooks format. The endpoint
// responds with 410 if a token is no longer valid.
type webhook struct {
	net  *httpClient
	hook outbound.Webhook
}

func (w *webhook) send(ctx context.Context, p *payload) sendResult {
	now := w.net.now()
	data := map[string]any{
		"tenant": p.tenant, "user_id": p.target.user, "device_id": p.target.device, "token": p.Address.Token, "notification": json.RawMessage(p.text),
	}
	body, err := json.Marshal(map[string]any{"type": "push." + p.Notification.Type, "timestamp": now.UTC().Truncate(time.Millisecond), "data": data})
	if err = cmp.Or(err, processors.PushWebhook.Admit(data), processors.PushWebhook.Admit(p.Notification)); err != nil {
		return failed(err)
	}
	header := http.Header{"Content-Type": {"application/json"}}
	if err := w.hook.Sign(header, deliveryID(p), now, body); err != nil {
		return failed(err)
	}
	switch a := w.net.post(ctx, w.net.transport(w.hook.InsecurePrivateAddresses), w.hook.URL, header, body); {
	case a.status == http.StatusGone:
		return a.asGone()
	case a.status == http.StatusUnauthorized, a.status == http.StatusForbidden, a.status == http.StatusNotFound:
		return a.asUnauthorized()
	default:
		return a
	}
}

// deliveryID returns an ID that is stable across retries, so that the endpoint can deduplicate
// notifications.
func deliveryID(p *payload) string {
	const idBytes = 16
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %s %s %d %d",
		p.target.device, p.CollapseKey, p.Notification.Type,
		cmp.Or(p.Notification.CallId, p.Notification.Seq), p.Notice.PendingSince))
	return fmt.Sprintf("push_%x", sum[:idBytes])
}
