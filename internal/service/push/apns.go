package push

import (
	"context"
	"crypto/elliptic"
	"encoding/json"
	"errors"
	"net/http"

	"github.com/sideshow/apns2"
	aps "github.com/sideshow/apns2/payload"
	"github.com/sideshow/apns2/token"

	"kith/internal/legal/processors"
)

// apns sends to the Apple Push Notification service, with token-based authentication.
type apns struct {
	net        *httpClient
	url, topic string
	token      *token.Token
}

func newAPNs(net *httpClient, c APNs) (*apns, error) {
	text, err := readKey(c.Key, c.KeyFile)
	if err != nil {
		return nil, err
	}
	if err := checkKeySize(text); err != nil {
		return nil, err
	}
	key, err := token.AuthKeyFromBytes(text)
	if err != nil || key.Curve != elliptic.P256() {
		return nil, errors.New("not a P-256 key in PEM format; use the .p8 file from Apple")
	}
	a := &apns{net: net, url: apns2.HostProduction, topic: c.Topic, token: &token.Token{AuthKey: key, KeyID: c.KeyID, TeamID: c.TeamID}}
	if c.Sandbox {
		a.url = apns2.HostDevelopment
	}
	if c.URL != "" {
		a.url = c.URL
	}
	return a, nil
}

func (a *apns) send(ctx context.Context, p *payload) sendResult {
	if err := processors.Push.Admit(p.Notification); err != nil {
		return failed(err)
	}
	n := &apns2.Notification{
		DeviceToken: p.Address.Token, Topic: a.topic, CollapseID: p.CollapseKey, Payload: apnsPayload(p),
		Expiration: a.net.now().Add(p.ttl()), Priority: apns2.PriorityLow,
	}
	if p.shows() {
		n.Priority = apns2.PriorityHigh
	}
	if usesPushKit(p) && p.shows() { // iOS terminates an app that gets a VoIP push and reports no new call.
		n.DeviceToken = p.Address.VoipToken
		n.Topic = a.topic + ".voip"
		n.PushType = apns2.PushTypeVOIP
	}
	var response *apns2.Response
	bearer := a.token.GenerateIfExpired()
	result := a.net.do(ctx, a.net.multiplexed, func(c *http.Client) (err error) {
		client := apns2.Client{Host: a.url, Token: a.token, HTTPClient: c}
		response, err = client.PushWithContext(ctx, n)
		return err
	})
	switch result.status {
	case http.StatusGone: // Ignore BadDeviceToken, or a wrong sandbox setting would delete all tokens.
		return result.asGone()
	case http.StatusForbidden:
		if response.Reason == apns2.ReasonExpiredProviderToken {
			a.expire(bearer)
		}
		return result.asUnauthorized()
	}
	return result
}

// expire makes the next request sign a new token, unless bearer has already been replaced.
func (a *apns) expire(bearer string) {
	a.token.Lock()
	defer a.token.Unlock()
	if a.token.Bearer == bearer {
		a.token.IssuedAt = 0
	}
}

// usesPushKit reports whether the notification is for a call that the app displays with CallKit.
func usesPushKit(p *payload) bool { return p.isCall() && p.Address.VoipToken != "" }

// apnsPayload returns the request body. Only a running app can remove a notification, so a
// retraction also replaces the text, without a sound.
func apnsPayload(p *payload) *aps.Payload {
	n := p.Notification
	body := aps.NewPayload().Custom("kith", json.RawMessage(p.text))
	if usesPushKit(p) && p.shows() {
		return body
	}
	if p.counted {
		body.Badge(int(n.Badge))
	}
	if n.Body != "" && !usesPushKit(p) {
		body.AlertTitle(n.Title).AlertBody(n.Body).ThreadID(n.Tag)
	}
	switch {
	case n.Silent:
		return body.InterruptionLevel(aps.InterruptionLevelPassive)
	case p.shows():
		return body.Sound("default")
	}
	return body.ContentAvailable().InterruptionLevel(aps.InterruptionLevelPassive)
}
