package push

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"encoding/json/jsontext"
	"errors"
	"net/http"
	"sync"
	"time"

	"github.com/sideshow/apns2"
	"github.com/sideshow/apns2/token"

	"kith.example/internal/legal/processors"
)

// minRenewalInterval is how often Apple allows a new provider token.
const minRenewalInterval = 20 * time.Minute

// apns sends to the Apple Push Notification service, with token-based authentication.
type apns struct {
	net    *httpClient
	config APNs
	key    *ecdsa.PrivateKey
	url    string

	mu        sync.Mutex   // guards the fields below
	session   *apnsSession // nil until it is needed
	renewedAt time.Time
	accepted  bool       // Apple has accepted a notification
	refusal   sendResult // the latest refusal since it last accepted one
}

// An apnsSession is a provider token with its own connections. Apple binds a connection to the team, the key, the
// topics and the token of its first push, so tenants cannot share one.
type apnsSession struct {
	token     *token.Token
	transport *http.Transport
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
	a := &apns{net: net, config: c, key: key, url: apns2.HostProduction}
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
	result := a.post(ctx, a.notification(p))
	if result.dead && usesPushKit(p) && p.shows() { // Only the VoIP token is gone, so ring with an alert.
		p.Address.VoipToken = ""
		result = a.post(ctx, a.notification(p))
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	switch result.outcome {
	case accepted:
		a.accepted = true
		a.refusal = sendResult{}
	case refused, unauthorized:
		a.refusal = result
	}
	return result
}

func (a *apns) notification(p *payload) *apns2.Notification {
	n := &apns2.Notification{
		DeviceToken: p.Address.Token, Topic: a.config.Topic, CollapseID: p.CollapseKey, Payload: apnsPayload(p),
		Expiration: a.net.now().Add(p.ttl()), Priority: apns2.PriorityLow,
	}
	if p.shows() {
		n.Priority = apns2.PriorityHigh
	}
	if usesPushKit(p) && p.shows() { // iOS terminates an app that gets a VoIP push and reports no new call.
		n.DeviceToken = p.Address.VoipToken
		n.Topic += ".voip"
		n.PushType = apns2.PushTypeVOIP
	}
	return n
}

// post sends one request.
func (a *apns) post(ctx context.Context, n *apns2.Notification) sendResult {
	session := a.currentSession()
	var reason string
	result := a.net.do(ctx, session.transport, func(c *http.Client) error {
		client := apns2.Client{Host: a.url, Token: session.token, HTTPClient: c}
		response, err := client.PushWithContext(ctx, n)
		if err == nil {
			reason = response.Reason
		}
		return err
	})
	result = classifyAPNs(result.withReason(reason))
	if result.outcome == unauthorized {
		a.renew(session)
	}
	return result
}

// classifyAPNs applies Apple's "Handling notification responses from APNs". BadDeviceToken does not mean that a token is
// gone: a wrong sandbox setting causes it for all tokens.
func classifyAPNs(result sendResult) sendResult {
	switch {
	case result.status == http.StatusGone:
		return result.asGone()
	case result.reason == apns2.ReasonIdleTimeout:
		return result.asRetry(serverError)
	case result.reason == apns2.ReasonBadTopic, result.reason == apns2.ReasonTopicDisallowed,
		result.status == http.StatusForbidden && result.reason != apns2.ReasonForbidden:
		return result.asUnauthorized()
	}
	return result
}

func (a *apns) currentSession() *apnsSession {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.session == nil {
		a.session = &apnsSession{
			token:     &token.Token{AuthKey: a.key, KeyID: a.config.KeyID, TeamID: a.config.TeamID},
			transport: a.net.dedicated.newTransport(a.net.multiplexed),
		}
	}
	return a.session
}

// renew makes the next request start a new session. That replaces an expired token, and picks up changes in the
// developer account.
func (a *apns) renew(old *apnsSession) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.session == old && a.net.now().Sub(a.renewedAt) >= minRenewalInterval {
		a.session = nil
		a.renewedAt = a.net.now()
	}
}

// usesPushKit reports whether the notification is for a call that the app displays with CallKit.
func usesPushKit(p *payload) bool { return p.isCall() && p.Address.VoipToken != "" }

// apnsBody is a request body. See Apple's "Generating a remote notification".
type apnsBody struct {
	APS struct {
		Alert             *apnsAlert `json:"alert,omitzero"`
		Badge             *uint64    `json:"badge,omitzero"`
		Sound             string     `json:"sound,omitzero"`
		ThreadID          string     `json:"thread-id,omitzero"`
		ContentAvailable  int        `json:"content-available,omitzero"`
		MutableContent    int        `json:"mutable-content,omitzero"`
		InterruptionLevel string     `json:"interruption-level,omitzero"`
	} `json:"aps"`
	Kith jsontext.Value `json:"kith,omitzero"`
}

type apnsAlert struct {
	Title string `json:"title,omitzero"`
	Body  string `json:"body"`
}

// apnsPayload returns the request body. Only a running app can remove a notification, so a
// retraction also replaces the text, without a sound.
func apnsPayload(p *payload) *apnsBody {
	n := p.Notification
	body := &apnsBody{Kith: p.text}
	if usesPushKit(p) && p.shows() {
		return body
	}
	if p.counted {
		body.APS.Badge = &n.Badge
	}
	if n.Body != "" && !usesPushKit(p) {
		body.APS.Alert = &apnsAlert{Title: n.Title, Body: n.Body}
		body.APS.ThreadID = n.Tag
	}
	if n.Decrypt { // This starts the app's notification service extension.
		body.APS.MutableContent = 1
	}
	switch {
	case n.Silent:
		body.APS.InterruptionLevel = "passive"
	case p.shows():
		body.APS.Sound = "default"
	default:
		body.APS.InterruptionLevel = "passive"
		body.APS.ContentAvailable = 1
	}
	return body
}
