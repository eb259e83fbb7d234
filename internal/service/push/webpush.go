package push

import (
	"context"
	"crypto/ecdsa"
	"encoding/base64"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/SherClockHolmes/webpush-go"

	"kith/actors/pb"
	"kith/internal/legal/processors"
	"kith/internal/outbound"
)

const (
	// padToBytes hides the exact length of a notification from the push service.
	padToBytes = 256
	// overheadBytes is the size of a message's header and authentication tag (RFC 8291, section 4).
	overheadBytes = 86 + 16
)

// webPush sends to browsers (RFC 8030), with encryption (RFC 8291) and VAPID (RFC 8292).
type webPush struct {
	net     *httpClient
	private bool
	contact string
	key     *ecdsa.PrivateKey // set by Serve
}

func (w *webPush) send(ctx context.Context, p *payload) sendResult {
	endpoint, err := url.Parse(p.Address.Token)
	if err != nil || endpoint.Scheme != "https" && !w.private {
		return sendResult{}.asGone()
	}
	if !poolKeyOf(0, &pb.PushTarget{Provider: pb.PushAddress_WEB_PUSH, Service: strings.ToLower(endpoint.Host)}).isKnown() {
		ctx = context.WithValue(ctx, unknownService{}, true)
	}
	if endpoint.Scheme == "https" { // The VAPID audience is the origin in canonical form.
		endpoint.Host = strings.TrimSuffix(strings.ToLower(endpoint.Host), ":443")
	}
	result := w.net.do(ctx, w.private, func(c *http.Client) error { return w.post(c, endpoint, p) })
	switch {
	case result.status == http.StatusNotFound, result.status == http.StatusGone:
		return result.asGone()
	case result.status == http.StatusUnauthorized, result.status == http.StatusForbidden: // A wrong clock or contact must not delete all tokens.
		return result.asUnauthorized()
	case result.outcome == outbound.NotPublic:
		result.dead = true
	}
	return result
}

func (w *webPush) post(c *http.Client, endpoint *url.URL, p *payload) error {
	private, privateErr := w.key.Bytes()
	public, publicErr := w.key.PublicKey.Bytes()
	if err := errors.Join(privateErr, publicErr); err != nil {
		return err
	}
	options := &webpush.Options{
		HTTPClient:      headerCheck{c},
		RecordSize:      uint32(overheadBytes + (len(p.text)/padToBytes+1)*padToBytes),
		Subscriber:      strings.TrimPrefix(w.contact, "mailto:"), // The library adds the scheme.
		Topic:           p.CollapseKey,
		TTL:             int(p.ttl() / time.Second),
		Urgency:         webpush.UrgencyNormal,
		VAPIDPrivateKey: base64.RawURLEncoding.EncodeToString(private),
		VAPIDPublicKey:  base64.RawURLEncoding.EncodeToString(public),
	}
	if p.shows() {
		options.Urgency = webpush.UrgencyHigh
	}
	if p.isCall() { // Chrome's push service is FCM, which can delay collapsible messages.
		options.Topic = ""
	}
	to := &webpush.Subscription{Endpoint: endpoint.String(), Keys: webpush.Keys{Auth: p.Address.Auth, P256dh: p.Address.P256Dh}}
	_, err := webpush.SendNotification(slices.Clip(p.text), to, options) // The library appends to the text.
	return err
}

// headerCheck rejects requests with a header that processors.WebPush does not declare.
type headerCheck struct{ client *http.Client }

func (h headerCheck) Do(req *http.Request) (*http.Response, error) {
	if err := processors.WebPush.Admit(req.Header); err != nil {
		return nil, err
	}
	return h.client.Do(req)
}
