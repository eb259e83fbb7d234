//go:build interop

package payment_test

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"testing"

	"kith.example/internal/demo/fakepayment"
	"kith.example/internal/payment"
)

// stripe-mock has no state, so the fake drives the scenarios, and stripe-mock validates a copy of each request.
func TestStripeMock_AcceptsEveryRequest(t *testing.T) {
	mock, server := startStripeMock(t), fakepayment.New()
	server.Intercept(func(r *http.Request) fakepayment.Fault {
		t.Log(r.Method, r.URL.Path)
		if err := validate(r.Method, mock+r.URL.RequestURI(), r.PostForm.Encode()); err != nil {
			t.Errorf("%s %s: %v", r.Method, r.URL.Path, err)
		}
		return fakepayment.NoFault
	})
	front := httptest.NewServer(server)
	defer front.Close()
	provider := payment.New(payment.FakeAccount(front.URL, "123"), nil)
	testPayments(t, provider)
	testSubscription(t, provider)
	testRefunds(t, provider)
	testChargebacks(t, server, provider)

	if validate(http.MethodPost, mock+"/v1/checkout/sessions", "payment_intent_data[capture_method]=later") == nil {
		t.Error("stripe-mock accepted an invalid request")
	}
	direct := payment.New(payment.Account{Key: "sk_test_123", URL: mock}, nil)
	if c, err := direct.Checkout(t.Context(), "cs_test_1"); err != nil || c.Status != payment.Open || c.URL == "" {
		t.Errorf("Stripe's sample checkout = %+v, %v; want an open page", c, err)
	}
}

func validate(method, url, form string) error {
	req, err := http.NewRequest(method, url, strings.NewReader(form))
	if err != nil {
		return err
	}
	req.Header.Set("Authorization", "Bearer sk_test_123")
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	if res.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", res.Status, body)
	}
	return err
}

func startStripeMock(t *testing.T) (url string) {
	cmd := exec.CommandContext(t.Context(), os.Getenv("STRIPE_MOCK"), "-http-addr", "127.0.0.1:0", "-https-addr", "127.0.0.1:0")
	out, err := cmd.StdoutPipe()
	must(t, err)
	must(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // The process is killed when the test ends.
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if address, ok := strings.CutPrefix(lines.Text(), "Listening for HTTP at address: "); ok {
			go io.Copy(io.Discard, out) // Exits with the process.
			return "http://" + address
		}
	}
	t.Fatal("stripe-mock did not start")
	return ""
}
