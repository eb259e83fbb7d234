package cli

import (
	"encoding/json"
	"fmt"
	"io"

	"kith/gateway/socket"
)

// people are for trying out a new server.
var people = []string{"ann", "bob", "cat"}

// A welcome is what a node says when it is ready.
type welcome struct {
	WebSocket string `json:"websocket"`
	TCP       string `json:"tcp,omitempty"`
	HTTP      string `json:"http"`
	Internal  string `json:"internal"`

	operator string // the socket
	docs     string
}

// welcome says that the node is ready: to a person with addresses to open in a browser, to
// whoever else looks with those of its doors.
func (c *ServeCmd) welcome(out io.Writer, n *node) error {
	w := welcome{
		WebSocket: n.webSocketURL(),
		HTTP:      n.httpURL(),
		Internal:  "http://" + n.ops.Addr().String(),
		operator:  n.operator.Addr().String(),
	}
	if addr := n.socket.Addr(socket.Stream); addr != nil {
		w.TCP = n.config.urlOf("tcp", addr.String())
	}
	if n.config.Docs {
		w.docs = "\nThe API and a guide to your first app: " + w.HTTP + "/docs\n"
	}
	if c.JSON {
		return json.NewEncoder(out).Encode(w)
	}
	links := n.signInLinks(out, people...)
	if links == "" {
		return w.print(out)
	}
	if n.config.Mailbox != nil && n.config.hasAccounts(n.trialTenant(out)) {
		links += "\nOr sign up at " + n.signInURL() + " with any address; its code appears here.\n"
	}
	_, err := fmt.Fprintf(out, "\nKith is ready. Open it in a browser, each tab as somebody else:\n\n%s\n"+
		"More people: kith token NAME --link. Programs: kith examples. Ctrl-C stops it.\n", links+w.docs)
	return err
}

func (w *welcome) print(out io.Writer) error {
	tcp := w.TCP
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
%s`, version, w.WebSocket, tcp, w.HTTP, w.Internal, w.operator, w.docs)
	return err
}
