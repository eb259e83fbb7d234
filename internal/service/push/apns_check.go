package push

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/sideshow/apns2"

	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
)

// noDevice has the form of a device token, but belongs to no device.
var noDevice = strings.Repeat("0", 64)

// An APNsError is Apple's reason for refusing a notification, such as "BadDeviceToken".
type APNsError struct {
	Status int
	Reason string
}

func (e *APNsError) Error() string {
	return fmt.Sprintf("%s (status %d)", cmp.Or(e.Reason, "no reason"), e.Status)
}

// An APNsCheck is the result of Worker.CheckAPNs.
type APNsCheck struct {
	// Delivers means that Apple has accepted a notification for a real device, which proves the topic and the environment.
	Delivers bool
	// Refusal is Apple's answer to users' notifications since it last accepted one, or nil.
	Refusal *APNsError
}

// CheckAPNs sends a test notification to a device, whose token is hexadecimal. Without a token, it tests the key with a
// request that reaches no device, and adds the results of the notifications that this node has sent. If Apple refuses
// the request, the error is an *APNsError.
func (w *Worker) CheckAPNs(ctx context.Context, of *tenancy.Tenant, deviceToken string) (APNsCheck, error) {
	t := w.tenants.Of(of)
	live, ok := t.providers[pb.PushAddress_APNS].(*apns)
	if !ok {
		return APNsCheck{}, cmp.Or(t.err, errors.New("APNs is not configured"))
	}
	probe := &apns{net: live.net, config: live.config, key: live.key, url: live.url} // Apple may close the connection after an error.
	defer probe.currentSession().transport.CloseIdleConnections()
	result := probe.post(ctx, &apns2.Notification{
		DeviceToken: cmp.Or(deviceToken, noDevice),
		Topic:       live.config.Topic,
		Payload:     `{"aps":{"alert":{"body":"Test notification"}}}`,
	})
	switch {
	case result.status == 0:
		return APNsCheck{}, result.err
	case deviceToken != "" && result.outcome == accepted:
		return APNsCheck{Delivers: true}, nil
	case deviceToken == "" && (result.reason == apns2.ReasonBadDeviceToken || result.outcome == accepted || result.dead):
		return live.history(), nil
	}
	return APNsCheck{}, &APNsError{Status: result.status, Reason: result.reason}
}

func (a *apns) history() APNsCheck {
	a.mu.Lock()
	defer a.mu.Unlock()
	check := APNsCheck{Delivers: a.accepted}
	if a.refusal.status != 0 {
		check.Refusal = &APNsError{Status: a.refusal.status, Reason: a.refusal.reason}
	}
	return check
}
