package signin

import (
	"cmp"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strconv"
	"strings"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

var testTwilio = Twilio{AccountSID: "AC" + strings.Repeat("0", 32), AuthToken: "token", From: "+15005550006"}

// fakeTwilio records the last message, or rejects it with errorCode.
type fakeTwilio struct {
	errorCode int
	message   url.Values
}

func (f *fakeTwilio) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	switch user, password, _ := r.BasicAuth(); {
	case !strings.HasPrefix(r.URL.String(), "https://api.twilio.com/2010-04-01/Accounts/"+testTwilio.AccountSID) || r.ParseForm() != nil:
		http.NotFound(w, r)
	case user != testTwilio.AccountSID || password != testTwilio.AuthToken:
		http.Error(w, `{"code": 20003, "status": 401}`, http.StatusUnauthorized)
	case f.errorCode != 0:
		http.Error(w, fmt.Sprintf(`{"code": %d, "status": 400, "message": %q}`, f.errorCode, r.FormValue("To")), http.StatusBadRequest)
	case !isValidityPeriod(cmp.Or(r.FormValue("ValidityPeriod"), "36000")):
		http.Error(w, `{"code": 21626, "status": 400}`, http.StatusBadRequest)
	default:
		f.message = r.PostForm
		fmt.Fprint(w, `{"status": "queued"}`)
	}
	return w.Result(), nil
}

func isValidityPeriod(text string) bool {
	seconds, err := strconv.Atoi(text)
	return err == nil && seconds >= 1 && seconds <= 36_000
}

func TestTwilio_LongCodeWaitsForItsLifetime(t *testing.T) {
	t.Parallel()
	fake := &fakeTwilio{}
	must(t, testTwilio.send(t.Context(), fake, codeMessage{To: annNumber, long: true}))
	if got := fake.message.Get("ValidityPeriod"); got != "21600" {
		t.Errorf("ValidityPeriod = %q, want six hours", got)
	}
}

func TestTwilio_DeliversCodes(t *testing.T) {
	t.Parallel()
	for field, sender := range map[string]string{"From": testTwilio.From, "MessagingServiceSid": "MG" + strings.Repeat("0", 32)} {
		fx := newFixture(t)
		fake := &fakeTwilio{}
		settings := testTwilio
		settings.From = sender
		fx.configure(Config{Phone: Phone{Twilio: settings}})
		fx.twilio = fake
		ann := fx.app()
		sent := ann.do(&pb.SendCodeRequest{To: annNumber}).(*pb.SendCodeResponse)
		if m := fake.message; len(m) != 4 || m.Get("To") != annNumber || m.Get(field) != sender || m.Get("ValidityPeriod") != "300" {
			t.Errorf("message = %v, want only To, Body, %s and the code's lifetime", m, field)
		}
		ann.finish(with(&pb.Proof{Challenge: sent.Challenge, Answer: sixDigits.FindString(fake.message.Get("Body"))}))
		fake.errorCode = twilioNotMobileNumber
		ann.refused(&pb.SendCodeRequest{To: annNumber}, entity.Invalid)
	}
}

func TestTwilio_ErrorsHaveCodeButNoNumber(t *testing.T) {
	t.Parallel()
	text := fmt.Sprint(testTwilio.send(t.Context(), &fakeTwilio{errorCode: 21408}, codeMessage{To: annNumber, Text: "hello"}))
	if !strings.Contains(text, "21408") || strings.Contains(text, annNumber) {
		t.Errorf("error = %s", text)
	}
}

func TestTwilio_CheckRejectsWrongToken(t *testing.T) {
	t.Parallel()
	s := &Service{twilio: &fakeTwilio{}}
	wrong := testTwilio
	must(t, s.CheckTwilio(t.Context(), testTwilio))
	wrong.AuthToken = "wrong"
	if s.CheckTwilio(t.Context(), wrong) == nil {
		t.Error("a wrong token was accepted")
	}
}
