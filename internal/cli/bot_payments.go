package cli

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"

	"kith.example/gateway/adminapi"
)

// maxCredentialBytes limits the input of `kith bot payments`, which is two secrets of up to 255 bytes.
const maxCredentialBytes = 1024

// BotPaymentsCmd connects a bot to a payment provider.
type BotPaymentsCmd struct {
	BotFlags

	Username   string `arg:"" help:"Username of the bot."`
	Disconnect bool   `help:"Remove the bot's key instead."`
}

// Help returns the detailed help for `kith bot payments`.
func (BotPaymentsCmd) Help() string {
	return `Examples:

  kith bot payments shop_bot < stripe.txt
  kith bot payments shop_bot --disconnect

Reads a Stripe API key from standard input, optionally followed by the webhook's signing secret. Prints the
provider_token for sendInvoice, and on standard error the URL for Stripe's webhook.`
}

// Run implements `kith bot payments`.
func (c *BotPaymentsCmd) Run() error { return c.Execute(os.Stdin, os.Stdout, os.Stderr) }

// Execute stores the credentials from in. It prints the provider token to out, and hints to hints.
func (c *BotPaymentsCmd) Execute(in io.Reader, out, hints io.Writer) (err error) {
	req := adminapi.BotPaymentsRequest{BotRequest: adminapi.BotRequest{Tenant: c.Tenant, Username: c.Username}}
	if !c.Disconnect {
		if req.Key, req.WebhookSecret, err = readCredentials(in); err != nil {
			return err
		}
	}
	var result adminapi.BotPayments
	switch err = c.call(context.Background(), http.MethodPost, "/admin/bots/payments", req, &result); {
	case err != nil:
	case c.JSON:
		err = printJSON(out, result)
	case c.Disconnect:
		_, err = fmt.Fprintln(out, "disconnected")
	default:
		fmt.Fprintln(hints, "Send Stripe's checkout.session.completed events to", result.WebhookURL)
		_, err = fmt.Fprintln(out, result.ProviderToken)
	}
	return err
}

func readCredentials(in io.Reader) (key, webhookSecret string, err error) {
	text, err := io.ReadAll(io.LimitReader(in, maxCredentialBytes))
	switch words := strings.Fields(string(text)); {
	case err != nil:
		return "", "", fmt.Errorf("read standard input: %w", err)
	case len(words) == 1:
		return words[0], "", nil
	case len(words) == 2:
		return words[0], words[1], nil
	}
	return "", "", usage("standard input must contain a Stripe API key, and optionally a webhook secret")
}
