package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"strings"

	"kith/actors/entity"
	"kith/gateway/socket"
	"kith/internal/config"
	"kith/internal/server"
)

// people are for trying out a new server.
var people = []string{"ann", "bob", "cat"}

// banner holds the addresses that a node prints when it is ready.
type banner struct {
	WebSocket string `json:"websocket"`
	TCP       string `json:"tcp,omitempty"`
	HTTP      string `json:"http"`
	Internal  string `json:"internal"`

	operator string // the socket
	docs     string
}

// printBanner says that the node is ready: to a person with addresses to open in a browser, to
// whoever else looks with those of its listeners.
func (c *ServeCmd) printBanner(out io.Writer, n *server.Node) error {
	w := banner{
		WebSocket: n.WebSocketURL(),
		HTTP:      n.HTTPURL(),
		Internal:  "http://" + n.InternalPort.Addr().String(),
		operator:  n.OperatorSocket.Addr().String(),
	}
	if addr := n.Socket.Addr(socket.Stream); addr != nil {
		w.TCP = n.Config.URLOf("tcp", addr.String())
	}
	if n.Config.Docs {
		w.docs = "\nThe API and a guide to your first app: " + w.HTTP + "/docs\n"
	}
	if c.JSON {
		return json.NewEncoder(out).Encode(w)
	}
	links := signInLinks(n, out, people...)
	if links == "" {
		return w.print(out)
	}
	if n.Config.Mailbox != nil && n.Config.HasAccounts(demoTenant(n, out)) {
		links += "\nOr sign up at " + n.SignInURL() + " with any address; its code appears here.\n"
	}
	_, err := fmt.Fprintf(out, "\nKith is ready. Open it in a browser, each tab as somebody else:\n\n%s\n%sCtrl-C stops it.\n",
		links+w.docs, c.suggestions(n.Config, demoTenant(n, out)))
	return err
}

// suggestions returns lines with commands for another terminal, which have the flags that lead them to this node.
func (c *ServeCmd) suggestions(cfg config.Config, tenant string) string {
	flags := ""
	add := func(flag, prefix, value string) {
		if value != "" {
			flags += " " + flag + " " + shellQuote(prefix+value)
		}
	}
	add("--config", "", c.File)
	add("--data-dir", "", c.DataDir)
	for _, setting := range c.Set {
		add("--set", "", setting)
	}
	add("--set", "listen.ws=", c.ListenWS)
	add("--set", "listen.http=", c.ListenHTTP)
	if len(cfg.Tenants) > 1 {
		add("--tenant", "", tenant)
	}
	if cfg.ClockSpeed <= 1 {
		return "More people: kith token NAME --link" + flags + "\nPrograms: kith examples" + flags + "\n"
	}
	// These commands go by the machine's clock. So a token needs a long life, which those of the examples do not have.
	policy := cfg.Tenants[tenant].Policy
	add("--ttl", "", config.DurationText(entity.TokenMaxTTL.Of(&policy)))
	return "More people: kith token NAME --link" + flags + "\nThat works until the server's clock is ahead by the --ttl.\n"
}

var plainWord = regexp.MustCompile(`^[\w./:=,@+-]+$`)

// shellQuote returns text in a form that a shell takes as one word.
func shellQuote(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

func (b *banner) print(out io.Writer) error {
	tcp := b.TCP
	if tcp == "" {
		tcp = "closed; --listen-tcp opens it"
	}
	_, err := fmt.Fprintf(out, `
Kith %s is ready.

  WebSocket   %s
  Raw TCP     %s
  HTTP        %s
  Internal    %s   (/healthz /readyz /version)
  Operator    %s   (and /metrics /debug/pprof/)
%s`, server.Version, b.WebSocket, tcp, b.HTTP, b.Internal, b.operator, b.docs)
	return err
}
