package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"math"
	"net/http"
	"os"
	"strings"
	"time"

	"kith/gateway/httpapi"
	"kith/internal/config"
)

// KeyCmd manages server keys.
type KeyCmd struct {
	Create KeyCreateCmd `cmd:"" help:"Create a key on a running server, and print it once."`
	List   KeyListCmd   `cmd:"" help:"List the keys that work, without their secrets."`
	Revoke KeyRevokeCmd `cmd:"" help:"End a key, now or after a while."`
}

// Help is what `kith key --help` says below its first line.
func (KeyCmd) Help() string {
	return `Examples:

  KEY=$(kith key create shop --scope users,system)
  curl -H "Authorization: Bearer $KEY" --json '{"user_id":"dan"}' http://127.0.0.1:8000/v1/Users.Create
  curl -H "Authorization: Bearer $KEY" -H "Kith-User: dan" --json '{"first_name":"Dan"}' http://127.0.0.1:8000/v1/Profiles.Change
  kith key revoke shop --after 24h

Scopes:

  read      read what any user can read
  write     do what any user can do, except what the next two allow
  users     create, rename, sign out and delete users
  sign_in   set credentials and issue tokens, which opens every account
  system    send messages as the system
  moderate  delete messages, remove members, suspend and mark people

GET /v1/ says which scope each method needs. People see in their security log what a key has done in their name.`
}

// KeyFlags are the flags of all three.
type KeyFlags struct {
	AdminFlags

	Tenant string `placeholder:"NAME" help:"Tenant of the key. Default: the only one of the server."`
	JSON   bool   `name:"json" help:"Print the result as one line of JSON."`
}

// KeyCreateCmd creates a key.
type KeyCreateCmd struct {
	KeyFlags

	Name  string   `arg:"" help:"What the key is for. People see this name."`
	Scope []string `required:"" placeholder:"SCOPE" help:"What it may do: read, write, users, sign_in, system, moderate."`
	From  []string `placeholder:"NETWORK" help:"Addresses and networks from which it works. Default: all."`
	TTL   string   `name:"ttl" help:"How long it works, for example 90d. Default: until it is revoked."`
}

// Help is what `kith key create --help` says below its first line.
func (KeyCreateCmd) Help() string {
	return `Examples:

  KEY=$(kith key create shop --scope users,system)
  kith key create reports --scope read --from 10.0.0.0/8 --ttl 90d`
}

// Run prints the key.
func (c *KeyCreateCmd) Run() error {
	return c.Execute(os.Stdout, httpapi.KeysRequest{Create: c.Name, Scopes: c.Scope, From: c.From}, c.TTL)
}

// KeyListCmd lists keys.
type KeyListCmd struct{ KeyFlags }

// Help is what `kith key list --help` says below its first line.
func (KeyListCmd) Help() string {
	return `Examples:

  kith key list
  kith key list --tenant acme --json`
}

// Run lists them.
func (c *KeyListCmd) Run() error { return c.Execute(os.Stdout, httpapi.KeysRequest{}, "") }

// KeyRevokeCmd revokes a key.
type KeyRevokeCmd struct {
	KeyFlags

	Name  string `arg:"" help:"Name of the key."`
	After string `help:"How long it still works, for example 24h, while the app changes to a new one. Default: not at all."`
}

// Help is what `kith key revoke --help` says below its first line.
func (KeyRevokeCmd) Help() string {
	return `Examples:

  kith key revoke shop
  kith key revoke shop --after 24h`
}

// Run revokes it, and lists the others.
func (c *KeyRevokeCmd) Run() error {
	return c.Execute(os.Stdout, httpapi.KeysRequest{Revoke: c.Name}, c.After)
}

// Execute sends a request about keys and prints the result. span is the value of --ttl or --after.
func (f *KeyFlags) Execute(out io.Writer, req httpapi.KeysRequest, span string) error {
	life, ok := config.ParseDuration(span)
	if span != "" && (!ok || life < time.Second || life.Seconds() > math.MaxUint32) {
		return usage(span + " is not a time such as 30m, 24h or 90d")
	}
	req.Tenant, req.Seconds = f.Tenant, uint32(life.Seconds())
	var all httpapi.Keys
	switch err := f.call(context.Background(), http.MethodPost, "/admin/keys", req, &all); {
	case err != nil:
		return err
	case f.JSON:
		return printJSON(out, all)
	case all.Key != "":
		_, err := fmt.Fprintln(out, all.Key)
		return err
	}
	return printTable(out, all.Keys, "there are no server keys", "NAME\tSCOPES\tFROM\tCREATED\tUNTIL", func(k httpapi.Key) []string {
		return []string{k.Name, strings.Join(k.Scopes, ","), cmp.Or(strings.Join(k.From, ","), "anywhere"), localTime(k.Created, ""), localTime(k.Until, "-")}
	})
}
