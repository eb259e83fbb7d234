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

	"kith.example/gateway/adminapi"
	"kith.example/internal/config"
)

// KeyCmd manages server keys.
type KeyCmd struct {
	Create KeyCreateCmd `cmd:"" help:"Create a server key. The key is shown only once."`
	List   KeyListCmd   `cmd:"" help:"List active server keys, without their secrets."`
	Revoke KeyRevokeCmd `cmd:"" help:"Revoke a server key, immediately or after a grace period."`
}

// Help returns the detailed help for `kith key`.
func (KeyCmd) Help() string {
	return `Examples:

  KEY=$(kith key create shop --scope users,system)
  curl -H "Authorization: Bearer $KEY" --json '{"user_id":"dan"}' http://127.0.0.1:8000/v1/Users.Create
  curl -H "Authorization: Bearer $KEY" -H "Kith-User: dan" --json '{"first_name":"Dan"}' http://127.0.0.1:8000/v1/Profiles.Change
  kith key revoke shop --after 24h

Scopes:

  read       read data as any user
  write      act as any user, except for actions that require users or sign_in
  users      create, rename, sign out and delete users
  sign_in    set credentials and issue tokens (grants access to every account)
  system     send system messages
  moderate   delete messages, remove members, and suspend or mark users

GET /v1/ lists the scope that each method requires. Actions that a key takes on a user's behalf appear in that
user's security log.`
}

// KeyFlags are shared by the `kith key` commands.
type KeyFlags struct {
	AdminFlags

	Tenant string `placeholder:"NAME" help:"The key's tenant. Default: the only configured tenant."`
	JSON   bool   `name:"json" help:"Print the result as one line of JSON."`
}

// KeyCreateCmd creates a key.
type KeyCreateCmd struct {
	KeyFlags

	Name  string   `arg:"" help:"Name that describes the key's purpose. It is visible to users."`
	Scope []string `required:"" placeholder:"SCOPE" help:"Scopes to grant: read, write, users, sign_in, system, moderate."`
	From  []string `placeholder:"NETWORK" help:"IP addresses or CIDR ranges that may use the key. Default: any."`
	TTL   string   `name:"ttl" help:"Lifetime of the key, such as 90d. Default: no expiration."`
}

// Help returns the detailed help for `kith key create`.
func (KeyCreateCmd) Help() string {
	return `Examples:

  KEY=$(kith key create shop --scope users,system)
  kith key create reports --scope read --from 10.0.0.0/8 --ttl 90d`
}

// Run implements `kith key create`.
func (c *KeyCreateCmd) Run() error {
	return c.Execute(os.Stdout, adminapi.KeysRequest{Create: c.Name, Scopes: c.Scope, From: c.From}, c.TTL)
}

// KeyListCmd lists keys.
type KeyListCmd struct{ KeyFlags }

// Help returns the detailed help for `kith key list`.
func (KeyListCmd) Help() string {
	return `Examples:

  kith key list
  kith key list --tenant acme --json`
}

// Run implements `kith key list`.
func (c *KeyListCmd) Run() error { return c.Execute(os.Stdout, adminapi.KeysRequest{}, "") }

// KeyRevokeCmd revokes a key.
type KeyRevokeCmd struct {
	KeyFlags

	Name  string `arg:"" help:"Name of the key."`
	After string `help:"Keep the key valid for this long, such as 24h, while you switch to a new key. Default: revoke immediately."`
}

// Help returns the detailed help for `kith key revoke`.
func (KeyRevokeCmd) Help() string {
	return `Examples:

  kith key revoke shop
  kith key revoke shop --after 24h`
}

// Run implements `kith key revoke`.
func (c *KeyRevokeCmd) Run() error {
	return c.Execute(os.Stdout, adminapi.KeysRequest{Revoke: c.Name}, c.After)
}

// Execute sends a request about keys and prints the result. span is the value of --ttl or --after.
func (f *KeyFlags) Execute(out io.Writer, req adminapi.KeysRequest, span string) error {
	life, ok := config.ParseDuration(span)
	if span != "" && (!ok || life < time.Second || life.Seconds() > math.MaxUint32) {
		return usage(span + " is not a valid duration; use a value such as 30m, 24h or 90d")
	}
	req.Tenant = f.Tenant
	req.Seconds = uint32(life.Seconds())
	var all adminapi.Keys
	switch err := f.call(context.Background(), http.MethodPost, "/admin/keys", req, &all); {
	case err != nil:
		return err
	case f.JSON:
		return printJSON(out, all)
	case all.Key != "":
		_, err := fmt.Fprintln(out, all.Key)
		return err
	}
	return printTable(out, all.Keys, "no server keys", "NAME\tSCOPES\tFROM\tCREATED\tEXPIRES", func(k adminapi.Key) []string {
		return []string{k.Name, strings.Join(k.Scopes, ","), cmp.Or(strings.Join(k.From, ","), "anywhere"), localTime(k.Created, ""), localTime(k.Until, "-")}
	})
}
