package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"time"

	"kith.example/gateway/adminapi"
	"kith.example/internal/config"
)

// CallbackCmd manages a tenant's callbacks.
type CallbackCmd struct {
	Add    CallbackAddCmd    `cmd:"" help:"Add a callback. Its secret is shown only once."`
	List   CallbackListCmd   `cmd:"" help:"List a tenant's callbacks."`
	Remove CallbackRemoveCmd `cmd:"" help:"Remove a callback."`
}

// Help returns the detailed help for `kith tenant callback`.
func (CallbackCmd) Help() string {
	return `Examples:

  kith tenant callback add acme --kind post --url https://acme.example/sent
  kith tenant callback list acme

Callbacks receive messages in Easemob's format. A pre-send callback accepts, refuses or rewrites each message from
a client. A post-send callback receives each message that was sent.`
}

// CallbackAddCmd adds a callback.
type CallbackAddCmd struct {
	TenantFlags

	Name         string `arg:"" help:"Name of the tenant."`
	Kind         string `required:"" placeholder:"pre|post" help:"Call the endpoint before or after sending."`
	Endpoint     string `name:"url" required:"" placeholder:"URL" help:"HTTPS address of the endpoint."`
	Timeout      string `placeholder:"DURATION" help:"Time limit for each request. Default: 200ms for pre, 8s for post."`
	OnFailure    string `placeholder:"accept|refuse" help:"What to do with a message if a pre-send callback fails. Default: accept."`
	Offline      bool   `help:"Also send a chat_offline event for each offline recipient."`
	InsecureURLs bool   `name:"insecure-urls" help:"Allow http and private addresses."`
}

// Help returns the detailed help for `kith tenant callback add`.
func (CallbackAddCmd) Help() string {
	return `Examples:

  kith tenant callback add acme --kind pre --url https://acme.example/check --on-failure refuse
  kith tenant callback add acme --kind post --url http://127.0.0.1:9000 --insecure-urls

A tenant can have up to four callbacks.`
}

// Run implements `kith tenant callback add`.
func (c *CallbackAddCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its output as an argument.
func (c *CallbackAddCmd) Execute(out io.Writer) error {
	timeout, ok := config.ParseDuration(cmp.Or(c.Timeout, "0s"))
	if !ok || c.Timeout != "" && timeout < time.Millisecond {
		return usage(c.Timeout + " is not a valid timeout; use a value such as 200ms or 2s")
	}
	req := adminapi.AddCallbackRequest{
		Tenant:       c.Name,
		Kind:         c.Kind,
		URL:          c.Endpoint,
		TimeoutMs:    timeout.Milliseconds(),
		OnFailure:    c.OnFailure,
		Offline:      c.Offline,
		InsecureURLs: c.InsecureURLs,
	}
	var added adminapi.CallbackCredentials
	if err := c.call(context.Background(), http.MethodPost, "/admin/tenants/callbacks/add", req, &added); err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, added)
	}
	_, err := fmt.Fprintf(out, "ID:      %s\nSecret:  %s\n\nSave the secret now. It is not shown again.\n", added.ID, added.Secret)
	return err
}

// CallbackListCmd lists a tenant's callbacks.
type CallbackListCmd struct {
	TenantFlags

	Name string `arg:"" help:"Name of the tenant."`
}

// Help returns the detailed help for `kith tenant callback list`.
func (CallbackListCmd) Help() string {
	return "Examples:\n\n  kith tenant callback list acme\n\nThe JSON output includes each callback's last 50 requests."
}

// Run implements `kith tenant callback list`.
func (c *CallbackListCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its output as an argument.
func (c *CallbackListCmd) Execute(out io.Writer) error {
	var list adminapi.Callbacks
	if err := c.call(context.Background(), http.MethodPost, "/admin/tenants/callbacks", adminapi.TenantRequest{Tenant: c.Name}, &list); err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, list)
	}
	return printTable(out, list.Callbacks, "no callbacks", "ID\tKIND\tURL\tTIMEOUT\tON FAILURE\tPENDING\tLAST RESULT", func(c adminapi.Callback) []string {
		last := "-"
		timeout := time.Duration(c.TimeoutMs) * time.Millisecond
		if len(c.Deliveries) > 0 {
			last = cmp.Or(c.Deliveries[0].Error, c.Deliveries[0].Result)
		}
		return []string{c.ID, c.Kind, printable(c.URL), timeout.String(), cmp.Or(c.OnFailure, "retry"), strconv.Itoa(c.Pending), printable(last)}
	})
}

// CallbackRemoveCmd removes a callback.
type CallbackRemoveCmd struct {
	TenantFlags

	Name string `arg:"" help:"Name of the tenant."`
	ID   string `arg:"" help:"ID of the callback."`
}

// Help returns the detailed help for `kith tenant callback remove`.
func (CallbackRemoveCmd) Help() string {
	return "Examples:\n\n  kith tenant callback remove acme 1\n\nThe callback's pending events are discarded."
}

// Run implements `kith tenant callback remove`.
func (c *CallbackRemoveCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its output as an argument.
func (c *CallbackRemoveCmd) Execute(out io.Writer) error {
	req := adminapi.CallbackRequest{Tenant: c.Name, ID: c.ID}
	if err := c.call(context.Background(), http.MethodPost, "/admin/tenants/callbacks/remove", req, &struct{}{}); err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, req)
	}
	_, err := fmt.Fprintf(out, "Callback %s is removed.\n", c.ID)
	return err
}
