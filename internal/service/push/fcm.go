package push

import (
	"cmp"
	"context"
	"encoding/json"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"golang.org/x/oauth2"
	oauth2jwt "golang.org/x/oauth2/jwt"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/internal/legal/processors"
	"kith.example/internal/outbound"
)

const (
	fcmURL   = "https://fcm.googleapis.com"
	fcmScope = "https://www.googleapis.com/auth/firebase.messaging"
	// accessTokenMargin is how long before its expiry an access token is replaced.
	accessTokenMargin = 5 * time.Minute
	// quotaRetrySeconds is the delay that FCM asks for after a 429 without Retry-After.
	quotaRetrySeconds = 60
)

// fcm sends through the Firebase Cloud Messaging HTTP v1 API. By default, it sends data-only messages, so that the app
// can both display and remove its notifications.
type fcm struct {
	net     *httpClient
	url     string
	account serviceAccount
	private bool // token_uri may be a private address, because only the operator can install a key file

	token      atomic.Pointer[oauth2.Token]
	refreshing semaphore // One attempt fetches the access token while the others wait.
}

type serviceAccount struct {
	Project  string `json:"project_id"`
	KeyID    string `json:"private_key_id"`
	Key      string `json:"private_key"`
	Email    string `json:"client_email"`
	TokenURL string `json:"token_uri"`
}

// fcmRequest is the body of projects.messages.send.
type fcmRequest struct {
	Message fcmMessage `json:"message"`
}

// fcmMessage has no collapse key, because FCM delays collapsible messages by minutes after a burst of 20. FCM has
// deprecated token in favor of fid, but apps register tokens, which still work.
type fcmMessage struct {
	Token string `json:"token"`
	Data  struct {
		Kith string `json:"kith"`
	} `json:"data"`
	Android struct {
		Priority string `json:"priority"`
		TTL      string `json:"ttl"`

		Notification *androidNotification `json:"notification,omitempty"`
	} `json:"android"`
}

// androidNotification is FCM's AndroidNotification. It replaces a displayed notification that has the same tag.
type androidNotification struct {
	Title   string `json:"title,omitempty"`
	Body    string `json:"body"`
	Tag     string `json:"tag"`
	Channel string `json:"channel_id"`
}

// systemNotification returns what Android displays for p, or nil. Only a running app can remove a notification, so a
// retraction replaces the text, without a sound.
func systemNotification(p *payload) *androidNotification {
	n := p.Notification
	if !p.Address.SystemDisplay || n.Body == "" {
		return nil
	}
	channel := "messages"
	switch {
	case n.Silent || !p.shows():
		channel = "silent"
	case p.isCall():
		channel = "calls"
	}
	return &androidNotification{Title: n.Title, Body: n.Body, Tag: n.Tag, Channel: channel}
}

func newFCM(net *httpClient, c FCM) (*fcm, error) {
	text, err := readKey(c.Key, c.KeyFile)
	if err != nil {
		return nil, err
	}
	f := &fcm{net: net, url: cmp.Or(c.URL, fcmURL), private: c.Key == "", refreshing: make(semaphore, 1)}
	a := &f.account
	if json.Unmarshal(text, a) != nil || a.Project == "" || a.Email == "" {
		return nil, errors.New("not a service account JSON key")
	}
	if u, err := url.Parse(a.TokenURL); err != nil || u.Scheme != "https" {
		return nil, errors.New("token_uri must start with https://")
	}
	if err := checkKeySize([]byte(a.Key)); err != nil {
		return nil, err
	}
	if _, err := jwt.ParseRSAPrivateKeyFromPEM([]byte(a.Key)); err != nil {
		return nil, errors.New("private_key is not an RSA key in PEM format")
	}
	return f, nil
}

func (f *fcm) send(ctx context.Context, p *payload) sendResult {
	token, failure := f.accessToken(ctx, p.target.tenant)
	if token == nil {
		return failure
	}
	var m fcmMessage
	m.Token = p.Address.Token
	m.Data.Kith = string(p.text)
	m.Android.TTL = fmt.Sprintf("%ds", p.ttl()/time.Second)
	m.Android.Notification = systemNotification(p)
	m.Android.Priority = "NORMAL"
	if p.shows() || m.Android.Notification != nil { // FCM penalizes apps whose high-priority messages display nothing.
		m.Android.Priority = "HIGH"
	}
	body, err := jsonv2.Marshal(fcmRequest{m})
	if err = errors.Join(err, processors.Push.Admit(p.Notification)); err != nil {
		return failed(err)
	}
	a := f.net.post(ctx, f.net.multiplexed, f.url+"/v1/projects/"+url.PathEscape(f.account.Project)+"/messages:send",
		http.Header{"Authorization": {"Bearer " + token.AccessToken}, "Content-Type": {"application/json"}}, body)
	if a.outcome == accepted {
		return a
	}
	a = a.withReason(fcmError(a.body))
	switch {
	case a.reason == "UNREGISTERED":
		return a.asGone()
	case a.outcome == throttled:
		a.afterSeconds = cmp.Or(a.afterSeconds, quotaRetrySeconds)
	case a.reason == "SENDER_ID_MISMATCH", a.reason == "THIRD_PARTY_AUTH_ERROR": // Not a config error: users can register another project's token.
	case a.status == http.StatusUnauthorized:
		f.token.CompareAndSwap(token, nil)
		return a.asUnauthorized()
	case a.status == http.StatusForbidden, a.status == http.StatusNotFound: // A misconfigured project must not delete all tokens.
		return a.asUnauthorized()
	}
	return a
}

// accessToken returns the cached access token or fetches a new one. If that fails, it returns nil and the
// result of the request.
func (f *fcm) accessToken(ctx context.Context, tenant entity.Tenant) (token *oauth2.Token, failure sendResult) {
	select {
	case f.refreshing <- struct{}{}:
		defer func() { <-f.refreshing }()
	case <-ctx.Done():
		return nil, sendResult{outcome: outbound.Timeout, retry: true}
	}
	token = f.token.Load()
	if token != nil && time.Until(token.Expiry) > accessTokenMargin {
		return token, sendResult{}
	}
	finish, err := f.net.inFlight.Acquire(ctx, limiter.Party{Tenant: tenant}) // Each tenant can name its own token_uri.
	if err != nil {
		return nil, sendResult{outcome: overloaded, retry: true}
	}
	defer finish()
	return f.fetchAccessToken(ctx)
}

// fetchAccessToken requests an access token (RFC 7523), and caches it.
func (f *fcm) fetchAccessToken(ctx context.Context) (token *oauth2.Token, failure sendResult) {
	a := f.account
	config := oauth2jwt.Config{Email: a.Email, PrivateKey: []byte(a.Key), PrivateKeyID: a.KeyID, TokenURL: a.TokenURL, Scopes: []string{fcmScope}}
	result := f.net.do(ctx, f.net.transport(f.private), func(c *http.Client) (err error) {
		token, err = config.TokenSource(context.WithValue(ctx, oauth2.HTTPClient, c)).Token()
		return err
	})
	switch {
	case result.retry:
		return nil, result
	case !token.Valid():
		var response struct {
			Error string `json:"error"` // RFC 6749, section 5.2
		}
		_ = json.Unmarshal(result.body, &response) // The status is enough.
		return nil, result.withReason(response.Error).asUnauthorized()
	}
	f.token.Store(token)
	return token, sendResult{}
}

// fcmError returns the code of an FcmError in a response, or "".
func fcmError(body []byte) string {
	var response struct {
		Error struct {
			Details []struct{ ErrorCode string }
		}
	}
	_ = json.Unmarshal(body, &response) // A malformed body yields "".
	for _, d := range response.Error.Details {
		if d.ErrorCode != "" {
			return d.ErrorCode
		}
	}
	return ""
}
