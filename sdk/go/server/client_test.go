package server

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	kith "kith.example/sdk/go"
	"kith.example/sdk/go/api"
)

type network func(*http.Request) (*http.Response, error)

func (n network) RoundTrip(r *http.Request) (*http.Response, error) { return n(r) }

func clientOf(n network) *Client {
	return &Client{URL: "http://kith.test", Key: "key", MaxRetries: 2, HTTPClient: &http.Client{Transport: n}}
}

func problem(code kith.Code, retryAfter string) *http.Response {
	body := io.NopCloser(strings.NewReader(`{"code": "` + string(code) + `"}`))
	return &http.Response{StatusCode: http.StatusBadRequest, Header: http.Header{"Retry-After": {retryAfter}}, Body: body}
}

func codeOf(err error) kith.Code {
	if e, ok := errors.AsType[*kith.Error](err); ok {
		return e.Code
	}
	return ""
}

func TestCall_RetriesWithOneKeyAfterTheServersDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var keys []string
		var times []time.Time
		c := clientOf(func(r *http.Request) (*http.Response, error) {
			keys = append(keys, r.Header.Get("Idempotency-Key"))
			times = append(times, time.Now())
			switch len(keys) {
			case 1:
				return nil, io.ErrUnexpectedEOF
			case 2:
				return problem(kith.CodeExhausted, "20"), nil
			}
			return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
		})
		if _, err := Call(t.Context(), c, api.GroupsCreate, &api.CreateGroupRequest{Name: "Club"}); err != nil {
			t.Fatal(err)
		}
		if keys[0] == "" || keys[1] != keys[0] || keys[2] != keys[0] {
			t.Errorf("keys = %q, want the same one three times", keys)
		}
		if got := times[2].Sub(times[1]); got != 20*time.Second {
			t.Errorf("delay = %v, want 20s", got)
		}
	})
}

func TestCall_RetriesARoomMessageOnlyIfItWasNotSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		attempts := 0
		c := clientOf(func(*http.Request) (*http.Response, error) {
			attempts++
			if attempts == 1 {
				return problem(kith.CodeExhausted, "1"), nil
			}
			return nil, io.ErrUnexpectedEOF
		})
		if _, err := Call(t.Context(), c, api.RoomsSend, &api.SendToRoomRequest{}); err == nil || attempts != 2 {
			t.Errorf("error = %v after %d attempts, want one after 2", err, attempts)
		}
	})
}

func TestCall_GivesUp(t *testing.T) {
	for _, test := range []struct {
		code       kith.Code
		retryAfter string
		attempts   int
	}{{kith.CodeDenied, "", 1}, {kith.CodeExhausted, "3600", 1}, {kith.CodeOverloaded, "1", 3}} {
		synctest.Test(t, func(t *testing.T) {
			attempts := 0
			c := clientOf(func(*http.Request) (*http.Response, error) {
				attempts++
				return problem(test.code, test.retryAfter), nil
			})
			_, err := Call(t.Context(), c, api.UsersList, nil)
			if codeOf(err) != test.code || attempts != test.attempts {
				t.Errorf("got %v after %d attempts, want %s after %d", err, attempts, test.code, test.attempts)
			}
		})
	}
}

func TestAsUser_NeverFallsBackToTheTenant(t *testing.T) {
	c := clientOf(func(*http.Request) (*http.Response, error) { return problem(kith.CodeDenied, ""), nil })
	for _, id := range []string{"", " ann", "ann\n"} {
		if _, err := Call(t.Context(), c.AsUser(id), api.DialogsList, nil); codeOf(err) != kith.CodeInvalid {
			t.Errorf("as %q: %v, want invalid", id, err)
		}
	}
}

func TestWebhookHandler_AcceptsOnlyWhatKithSignedAndAHandlerAllows(t *testing.T) {
	const check = `{"type": "message.check", "data": {}}`
	const newer = `{"type": "from.future", "data": {"more": 1, "event": {"type": "FromFuture", "body": {"more": 1}}}}`
	c := &Client{WebhookSecret: "whsec_bmV3IG5ldyBuZXcgbmV3IG5ldyBuZXcgbmV3IQ=="}
	signer, err := standardwebhooks.NewWebhook(c.WebhookSecret)
	if err != nil {
		t.Fatal(err)
	}
	for name, test := range map[string]struct {
		body, signed string
		age          time.Duration
		want         int
	}{
		"an unknown event":          {newer, newer, 0, http.StatusOK},
		"a changed body":            {newer, check, 0, http.StatusUnauthorized},
		"an old request":            {newer, newer, time.Hour, http.StatusUnauthorized},
		"a check without a handler": {check, check, 0, http.StatusInternalServerError},
	} {
		at := time.Now().Add(-test.age)
		signature, err := signer.Sign("1", at, []byte(test.signed))
		if err != nil {
			t.Fatal(err)
		}
		r := httptest.NewRequest(http.MethodPost, "/", strings.NewReader(test.body))
		r.Header = http.Header{"Webhook-Id": {"1"}, "Webhook-Timestamp": {strconv.FormatInt(at.Unix(), 10)}, "Webhook-Signature": {signature}}
		w := httptest.NewRecorder()
		c.WebhookHandler(WebhookHandlers{OnError: func(error) {}}).ServeHTTP(w, r)
		if w.Code != test.want {
			t.Errorf("%s: status = %d, want %d", name, w.Code, test.want)
		}
	}
}
