package outbound

import (
	"net/http"
	"time"
)

// This file has what other packages need that make requests of their own to the outside.

// MaxIdleConnections is the number of connections that a transport keeps open between requests.
const MaxIdleConnections = maxIdle

// NewTransport returns a transport with the rules and limits of webhooks. Unless private is set, it
// dials only public addresses.
func NewTransport(private bool) *http.Transport {
	if private {
		return newTransport(nil)
	}
	return newTransport(onlyPublic)
}

// Explain says why a request through such a transport has got no response: with a label for metrics, and with an error
// that has nothing of the URL's path or of what the endpoint has sent.
func Explain(failure error) (label string, err error) {
	how, err := explain(failure)
	return string(how), err
}

// The labels that Explain returns for an address that is not public, and for a response that did not come in time.
const (
	NotPublic = string(notPublic)
	Late      = string(late)
)

// Sign adds the headers with which a receiver checks a request to the webhook.
func (w Webhook) Sign(h http.Header, id string, now time.Time, body []byte) error {
	signers, err := w.signers()
	if err != nil {
		return err
	}
	return sign(h, signers, id, now, body)
}
