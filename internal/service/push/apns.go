package push

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"kith/internal/legal/processors"
	"kith/storage/keyfile"
)

const (
	apnsURL        = "https://api.push.apple.com"
	apnsSandboxURL = "https://api.sandbox.push.apple.com"
	// apnsTokenTTL is how long a token is used. Apple wants a new one after 20 to 60 minutes.
	apnsTokenTTL = 40 * time.Minute
)

// apns sends to the Apple Push Notification service, over HTTP/2 and with a signed token.
type apns struct {
	APNs
	net    *httpClient
	url    string
	key    *ecdsa.PrivateKey
	bearer *credential
}

func newAPNs(net *httpClient, c APNs) (*apns, error) {
	text, err := keyfile.ReadPrivate(c.KeyFile)
	if err != nil {
		return nil, err
	}
	a := &apns{APNs: c, net: net, url: apnsURL, bearer: newCredential()}
	if c.Sandbox {
		a.url = apnsSandboxURL
	}
	if a.key, err = jwt.ParseECPrivateKeyFromPEM(text); err != nil || a.key.Curve != elliptic.P256() {
		return nil, errors.New("it is no P-256 key in PEM, as Apple's .p8 files are")
	}
	return a, nil
}

func (s *apns) send(ctx context.Context, p *payload) sendResult {
	now := s.net.now()
	token, failure := s.bearer.get(ctx, now, s.sign)
	if token == "" {
		return failure
	}
	body, err := compact(map[string]any{"aps": aps(p), "kith": json.RawMessage(p.text)})
	if err = errors.Join(err, processors.Push.Admit(p.Notification)); err != nil {
		return failed(err)
	}
	priority := "5"
	if p.shows() {
		priority = "10"
	}
	a := s.net.post(ctx, true, s.url+"/3/device/"+p.Address.Token, http.Header{
		"Authorization": {"bearer " + token}, "Apns-Topic": {s.Topic}, "Apns-Push-Type": {"alert"}, "Apns-Priority": {priority},
		"Apns-Collapse-Id": {p.CollapseKey}, "Apns-Expiration": {strconv.FormatInt(now.Add(p.ttl()).Unix(), 10)},
	}, body)
	var response struct{ Reason string }
	_ = json.Unmarshal(a.body, &response) // Then there is no reason.
	switch {
	case a.status == http.StatusGone: // Not BadDeviceToken: with a wrong `sandbox` that would end all tokens.
		return a.asGone()
	case response.Reason == "ExpiredProviderToken":
		s.bearer.forget(ctx, token)
		return a.asUnauthorized()
	case a.status == http.StatusForbidden:
		return a.asUnauthorized()
	}
	return a
}

func (s *apns) sign() (token string, life time.Duration, failure sendResult) {
	unsigned := jwt.NewWithClaims(jwt.SigningMethodES256, jwt.MapClaims{"iss": s.TeamID, "iat": s.net.now().Unix()})
	unsigned.Header["kid"] = s.KeyID
	token, err := unsigned.SignedString(s.key)
	if err != nil {
		return "", 0, failed(err)
	}
	return token, apnsTokenTTL, sendResult{}
}

// aps returns what the system does with a notification. Only the app can remove one, and it may not be running. So a deleted
// message is also replaced, without a sound.
func aps(p *payload) map[string]any {
	n, aps := p.Notification, map[string]any{}
	if p.counted {
		aps["badge"] = n.Badge
	}
	if n.Body != "" {
		alert := map[string]string{"body": n.Body}
		if n.Title != "" {
			alert["title"] = n.Title
		}
		aps["alert"], aps["thread-id"] = alert, n.Tag
	}
	if n.Silent {
		aps["interruption-level"] = "passive"
	} else if p.shows() {
		aps["sound"] = "default"
	} else {
		aps["content-available"], aps["interruption-level"] = 1, "passive"
	}
	return aps
}
