package signin

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"

	twilio "github.com/twilio/twilio-go/client"
	twilioapi "github.com/twilio/twilio-go/rest/api/v2010"

	"kith/internal/outbound"
)

var (
	twilioAccountSID = regexp.MustCompile(`^AC[0-9a-fA-F]{32}$`)
	twilioServiceSID = regexp.MustCompile(`^MG[0-9a-fA-F]{32}$`)
)

// Error codes for a bad recipient. See https://www.twilio.com/docs/api/errors.
const twilioInvalidNumber, twilioNotMobileNumber = 21211, 21614

// CheckTwilio returns an error if Twilio is unreachable or rejects the credentials. It sends no SMS.
func (s *Service) CheckTwilio(ctx context.Context, t Twilio) error {
	_, err := t.api(ctx, s.twilio).FetchAccount(t.AccountSID)
	return twilioError(err)
}

// send returns when Twilio has queued an SMS to the given E.164 number.
func (t Twilio) send(ctx context.Context, transport http.RoundTripper, to, text string) error {
	message := &twilioapi.CreateMessageParams{PathAccountSid: &t.AccountSID, To: &to, Body: &text}
	if twilioServiceSID.MatchString(t.From) {
		message.SetMessagingServiceSid(t.From)
	} else {
		message.SetFrom(t.From)
	}
	_, err := t.api(ctx, transport).CreateMessage(message)
	return twilioError(err)
}

func (t Twilio) api(ctx context.Context, transport http.RoundTripper) *twilioapi.ApiService {
	return twilioapi.NewApiServiceWithClient(&twilio.Client{
		Credentials: twilio.NewCredentials(t.AccountSID, t.AuthToken),
		HTTPClient:  &http.Client{Transport: contextTransport{ctx, transport}},
	})
}

// contextTransport adds a context to the requests of a library that accepts none.
type contextTransport struct {
	ctx  context.Context
	next http.RoundTripper
}

func (t contextTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	return t.next.RoundTrip(r.WithContext(t.ctx))
}

// twilioError returns an error that is safe to log. Twilio's own messages contain the phone number.
func twilioError(err error) error {
	rejection, rejected := errors.AsType[*twilio.TwilioRestError](err)
	switch {
	case err == nil:
		return nil
	case !rejected:
		_, err = outbound.Classify(err)
		return err
	case rejection.Code == twilioInvalidNumber, rejection.Code == twilioNotMobileNumber:
		return errInvalidPhoneNumber
	}
	return fmt.Errorf("rejected with status %d; see https://www.twilio.com/docs/errors/%d", rejection.Status, rejection.Code)
}
