package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"kith.example/gateway/wire"
)

// ExamplesCmd prints API examples that work against a running server.
type ExamplesCmd struct {
	File    string   `name:"config" short:"c" placeholder:"FILE" help:"Server configuration file, used to find addresses and keys. Default: $$KITH_CONFIG."`
	DataDir string   `name:"data-dir" placeholder:"DIR" help:"Server data directory (data_dir; default: data)."`
	Set     []string `name:"set" sep:"none" placeholder:"KEY=VALUE" help:"Override a configuration setting. Can be repeated."`

	Addr   string `placeholder:"HOST:PORT" help:"Server address. Default: the configured local address."`
	Tenant string `placeholder:"NAME" help:"Tenant for the example users. Default: the only configured tenant."`
}

// Help returns the detailed help for `kith examples`.
func (ExamplesCmd) Help() string {
	return "Examples:\n\n  kith examples\n  kith examples -c kith.toml --tenant acme\n\n" +
		"Prints two curl commands and a JavaScript client that exchange messages between the users ann and bob. The " +
		"examples include tokens that are valid for 1 hour, so you can run them as is."
}

// examplesTimeout is the timeout for opening the example conversation.
const examplesTimeout = 10 * time.Second

// Run implements `kith examples`.
func (c *ExamplesCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *ExamplesCmd) Execute(out io.Writer) error {
	ann := ClientFlags{File: c.File, DataDir: c.DataDir, Set: c.Set, Addr: c.Addr, Tenant: c.Tenant, As: demoUsers[0], Device: "examples"}
	bob := ann
	bob.As = demoUsers[1]
	tokens := map[string]string{}
	for _, who := range []ClientFlags{ann, bob} {
		token, err := who.token()
		if err != nil {
			return err
		}
		tokens[who.As] = token
	}
	http, ws, err := exampleURLs(&ann)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), examplesTimeout)
	defer cancel()
	reply, err := ann.call(ctx, "Directs.Open", fmt.Appendf(nil, `{"user_id":%q,"request_id":"examples"}`, bob.As))
	if err != nil {
		return fmt.Errorf("open a conversation between %s and %s: %w", ann.As, bob.As, wrapServerError(err))
	}
	var direct struct {
		ID uint64 `json:"conversation_id"`
	}
	if err := json.Unmarshal(reply, &direct); err != nil {
		return fmt.Errorf("read the server's response: %w", err)
	}
	_, err = fmt.Fprintf(out, examples, http, tokens[ann.As], ws, tokens[bob.As], direct.ID)
	return err
}

// exampleURLs returns the HTTP and WebSocket URLs to print. It prefers --addr, then the public URL, then
// the listener addresses.
func exampleURLs(f *ClientFlags) (http, ws string, err error) {
	cfg, err := f.cfg()
	if err != nil {
		return "", "", err
	}
	tenant, err := tenantOrDefault(cfg, f.Tenant)
	if err != nil {
		return "", "", err
	}
	if public := cfg.PublicURLOf(tenant); f.Addr == "" && cfg.IsPublic() {
		return public, "ws" + strings.TrimPrefix(public, "http") + wire.SocketPath, nil
	}
	httpURL, httpErr := f.address("http")
	wsURL, wsErr := f.address("ws")
	if err := cmp.Or(httpErr, wsErr); err != nil {
		return "", "", err
	}
	return httpURL.String(), wsURL.String(), nil
}

// examples is the output template: ann sends a direct message with curl, and bob receives it in Node.js.
const examples = `
Open a conversation between ann and bob:

curl -sS %[1]s/v1/Directs.Open -H 'Authorization: Bearer %[2]s' -H 'Content-Type: application/json' -d '{"user_id":"bob","request_id":"hello"}'

Connect as bob and reply to every message, in JavaScript (npm install centrifuge ws):

node --input-type=module <<'EOF'
import { Centrifuge } from 'centrifuge';
import WebSocket from 'ws';
const bob = new Centrifuge('%[3]s', { websocket: WebSocket, token: '%[4]s' });
bob.on('publication', async ({ channel, data: event }) => {
  console.log(channel, event);
  if (event.type === 'MessageSent' && event.by !== 'bob')
    console.log(await bob.rpc('Messages.Send', {
      conversation_id: Number(channel.slice(2)), request_id: 'answer-' + event.seq, content: { text: { text: 'hello!' } },
    }));
});
bob.on('connected', () => console.log('bob is connected')).on('error', console.error);
bob.connect();
EOF

Send a message as ann:

curl -sS %[1]s/v1/Messages.Send -H 'Authorization: Bearer %[2]s' -H 'Content-Type: application/json' -d '{"conversation_id":%[5]d,"request_id":"first","content":{"text":{"text":"hello, bob"}}}'
`
