package push

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"encoding/base64"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/ergochat/webpush-go/v2"
	"github.com/golang-jwt/jwt/v5"

	"kith.example/gateway/ratelimit"
	"kith.example/internal/legal/processors"
)

const (
	// padToBytes hides the exact length of a notification from the push service.
	padToBytes = 256
	// overheadBytes is the size of a message's header and authentication tag (RFC 8291, section 4).
	overheadBytes = 86 + 16

	// A VAPID token is valid for vapidTTL, which is half of the maximum, and is used for vapidReuse.
	vapidTTL   = 12 * time.Hour
	vapidReuse = time.Hour
	// maxVAPIDTokens limits a tenant's cached tokens, because users can name any push service.
	maxVAPIDTokens = 64
)

// webPush sends to browsers (RFC 8030), with encryption (RFC 8291) and VAPID (RFC 8292). It builds the headers
// itself, because webpush-go would sign a new VAPID token for every message.
type webPush struct {
	net     *httpClient
	private bool
	contact string
	key     *ecdsa.PrivateKey                    // set by Serve
	tokens  *ratelimit.Cache[string, vapidToken] // by origin
}

type vapidToken struct {
	header   string
	signedAt time.Time
}

func newWebPush(net *httpClient, c Config) *webPush {
	return &webPush{net: net, private: c.InsecureEndpoints, contact: cmp.Or(c.Contact, noContact), tokens: ratelimit.NewCache[string, vapidToken](maxVAPIDTokens)}
}

func (w *webPush) send(ctx context.Context, p *payload) sendResult {
	endpoint, err := url.Parse(p.Address.Token)
	if err != nil || endpoint.Scheme != "https" && !w.private {
		return sendResult{outcome: unconfigured}
	}
	service := browserServiceAt(endpoint.Host)
	if service.forbidsSilent && !p.shows() && p.Notification.Body == "" {
		return sendResult{outcome: skipped}
	}
	if !service.isKnown() {
		ctx = context.WithValue(ctx, unknownService{}, true)
	}
	if endpoint.Scheme == "https" { // The VAPID audience is the origin in canonical form.
		endpoint.Host = strings.TrimSuffix(strings.ToLower(endpoint.Host), ":443")
	}
	header, err := w.header(endpoint, p)
	if err != nil {
		return failed(err)
	}
	body, err := encryptForBrowser(p)
	if err != nil {
		return failed(err)
	}
	return classifyWebPush(w.net.post(ctx, w.net.transport(w.private), endpoint.String(), header, body))
}

// header returns the HTTP header of a notification.
func (w *webPush) header(endpoint *url.URL, p *payload) (http.Header, error) {
	authorization, err := w.authorization(endpoint.Scheme + "://" + endpoint.Host)
	if err != nil {
		return nil, err
	}
	header := http.Header{
		"Authorization":    {authorization},
		"Content-Encoding": {"aes128gcm"},
		"Content-Type":     {"application/octet-stream"},
		"Ttl":              {strconv.Itoa(int(p.ttl() / time.Second))},
		"Urgency":          {"normal"},
	}
	if p.shows() {
		header.Set("Urgency", "high")
	}
	if !p.isCall() && !browserServiceAt(endpoint.Host).throttlesTopics {
		header.Set("Topic", p.CollapseKey)
	}
	return header, processors.WebPush.Admit(header)
}

// authorization returns the VAPID header for a push service. It reuses a recent signature, as RFC 8292 §5 recommends.
func (w *webPush) authorization(origin string) (string, error) {
	now := w.net.now().Round(0) // The token's expiry follows the wall clock.
	if cached := w.tokens.Get(origin); now.Sub(cached.signedAt).Abs() < vapidReuse {
		return cached.header, nil
	}
	claims := jwt.MapClaims{"aud": origin, "exp": now.Add(vapidTTL).Unix(), "sub": w.contact}
	token, err := jwt.NewWithClaims(jwt.SigningMethodES256, claims).SignedString(w.key)
	if err != nil {
		return "", err
	}
	public, err := w.key.PublicKey.Bytes()
	if err != nil {
		return "", err
	}
	header := "vapid t=" + token + ", k=" + base64.RawURLEncoding.EncodeToString(public)
	w.tokens.Put(origin, vapidToken{header, now})
	return header, nil
}

func encryptForBrowser(p *payload) ([]byte, error) {
	keys, err := webpush.DecodeSubscriptionKeys(p.Address.Auth, p.Address.P256Dh)
	if err != nil {
		return nil, err
	}
	return webpush.EncryptNotification(p.text, keys, uint32(overheadBytes+(len(p.text)/padToBytes+1)*padToBytes))
}
