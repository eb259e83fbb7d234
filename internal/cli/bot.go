package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"

	"kith.example/gateway/adminapi"
)

// BotCmd manages bots.
type BotCmd struct {
	Create   BotCreateCmd   `cmd:"" help:"Create a bot, and print its token. The token is shown only once."`
	Token    BotTokenCmd    `cmd:"" help:"Print a new token for a bot, and revoke the old one."`
	List     BotListCmd     `cmd:"" help:"List all bots, including those that users have created."`
	Payments BotPaymentsCmd `cmd:"" help:"Connect a bot to a Stripe account, and print its provider token."`
	Delete   BotDeleteCmd   `cmd:"" help:"Permanently delete a bot."`
}

// Help returns the detailed help for `kith bot`.
func (BotCmd) Help() string {
	return `Examples:

  TOKEN=$(kith bot create echo_bot)
  curl http://127.0.0.1:8000/bot$TOKEN/getMe

Bots use the Telegram Bot API. The tenant's policy must have bots turned on.`
}

// BotFlags are shared by the `kith bot` commands.
type BotFlags struct {
	AdminFlags

	Tenant string `placeholder:"NAME" help:"The bot's tenant. Default: the only configured tenant."`
	JSON   bool   `name:"json" help:"Print the result as one line of JSON."`
}

// BotCreateCmd creates a bot.
type BotCreateCmd struct {
	BotFlags

	Username      string `arg:"" help:"Username of 5 to 32 letters, digits and underscores that ends in bot."`
	Name          string `placeholder:"TEXT" help:"Name that users see. Default: the username."`
	Owner         string `placeholder:"USER" help:"User ID or @username of a user who can also manage the bot. Default: none."`
	ReadsMessages bool   `help:"Turn privacy mode off, so that the bot receives all messages in its groups."`
	Inline        bool   `help:"Let users send inline queries to the bot."`
	InsecureURLs  bool   `name:"insecure-urls" help:"Allow HTTP, any port and private addresses in the bot's webhook and file URLs."`
}

// Help returns the detailed help for `kith bot create`.
func (BotCreateCmd) Help() string {
	return `Examples:

  TOKEN=$(kith bot create echo_bot --name Echo)
  kith bot create moderator_bot --owner ann --reads-messages --json`
}

// Run implements `kith bot create`.
func (c *BotCreateCmd) Run() error { return c.Execute(os.Stdout) }

// Execute creates the bot and prints its token.
func (c *BotCreateCmd) Execute(out io.Writer) error {
	return c.change(out, "create", adminapi.CreateBotRequest{
		BotRequest: adminapi.BotRequest{Tenant: c.Tenant, Username: c.Username},
		BotOptions: adminapi.BotOptions{Name: c.Name, Owner: c.Owner, ReadsMessages: c.ReadsMessages, Inline: c.Inline, InsecureURLs: c.InsecureURLs},
	})
}

// BotTokenCmd replaces a bot's token.
type BotTokenCmd struct {
	BotFlags

	Username string `arg:"" help:"Username of the bot."`
}

// Help returns the detailed help for `kith bot token`.
func (BotTokenCmd) Help() string {
	return `Examples:

  TOKEN=$(kith bot token echo_bot)`
}

// Run implements `kith bot token`.
func (c *BotTokenCmd) Run() error { return c.Execute(os.Stdout) }

// Execute replaces the token and prints the new one.
func (c *BotTokenCmd) Execute(out io.Writer) error {
	return c.change(out, "token", adminapi.BotRequest{Tenant: c.Tenant, Username: c.Username})
}

// BotDeleteCmd deletes a bot.
type BotDeleteCmd struct {
	BotFlags

	Username string `arg:"" help:"Username of the bot."`
}

// Help returns the detailed help for `kith bot delete`.
func (BotDeleteCmd) Help() string {
	return `Examples:

  kith bot delete echo_bot`
}

// Run implements `kith bot delete`.
func (c *BotDeleteCmd) Run() error { return c.Execute(os.Stdout) }

// Execute deletes the bot.
func (c *BotDeleteCmd) Execute(out io.Writer) error {
	return c.change(out, "delete", adminapi.BotRequest{Tenant: c.Tenant, Username: c.Username})
}

// change sends a request about one bot, and prints the result.
func (f *BotFlags) change(out io.Writer, action string, req any) error {
	var bot adminapi.BotIdentity
	if err := f.call(context.Background(), http.MethodPost, "/admin/bots/"+action, req, &bot); err != nil {
		return err
	}
	if f.JSON {
		return printJSON(out, bot)
	}
	_, err := fmt.Fprintln(out, cmp.Or(bot.Token, "deleted @"+bot.Username))
	return err
}

// BotListCmd lists bots.
type BotListCmd struct{ BotFlags }

// Help returns the detailed help for `kith bot list`.
func (BotListCmd) Help() string {
	return `Examples:

  kith bot list
  kith bot list --tenant acme --json`
}

// Run implements `kith bot list`.
func (c *BotListCmd) Run() error { return c.Execute(os.Stdout) }

// Execute prints all bots, sorted by username.
func (c *BotListCmd) Execute(out io.Writer) error {
	all := adminapi.BotPage{Bots: []adminapi.Bot{}}
	for more := true; more; more = all.Cursor != "" {
		var page adminapi.BotPage
		if err := c.call(context.Background(), http.MethodPost, "/admin/bots", adminapi.BotsRequest{Tenant: c.Tenant, Cursor: all.Cursor}, &page); err != nil {
			return err
		}
		all.Bots = append(all.Bots, page.Bots...)
		all.Cursor = page.Cursor
	}
	slices.SortFunc(all.Bots, func(a, b adminapi.Bot) int { return strings.Compare(a.UserID, b.UserID) })
	if c.JSON {
		return printJSON(out, all)
	}
	return printTable(out, all.Bots, "no bots", "USERNAME\tID\tNAME\tOWNER\tOPTIONS", func(b adminapi.Bot) []string {
		return []string{b.Username, fmt.Sprint(b.ID), b.Name, cmp.Or(b.Owner, "-"), cmp.Or(botOptionNames(b.BotOptions), "-")}
	})
}

func botOptionNames(o adminapi.BotOptions) string {
	var names []string
	for name, on := range map[string]bool{"reads-messages": o.ReadsMessages, "inline": o.Inline, "insecure-urls": o.InsecureURLs} {
		if on {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return strings.Join(names, ",")
}
