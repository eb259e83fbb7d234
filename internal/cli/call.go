package cli

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"kith.example/actors/entity"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/wire"
	"kith.example/internal/config"
	"kith.example/internal/server"
)

// CallCmd calls an API method on a running server, or lists the available methods.
type CallCmd struct {
	ClientFlags

	Method  string        `arg:"" optional:"" predictor:"method" help:"Method to call, such as Messages.Send. Omit it to list all methods, or pass a service name and a dot (Messages.) to list that service's methods."`
	Request string        `arg:"" optional:"" help:"JSON request, or - to read from standard input. Default: {}."`
	Timeout time.Duration `default:"30s" help:"How long to wait for the response."`
	JSON    bool          `name:"json" help:"Print the result as one line of JSON."`
}

// Help returns the detailed help for `kith call`.
func (CallCmd) Help() string {
	return `Examples:

  kith call              # list all methods
  kith call Messages.    # list the Messages methods and their fields
  kith call Dialogs.List --as ann
  kith call Directs.Open '{"user_id":"bob"}' --as ann
  kith call Messages.Send '{"conversation_id":7,"content":{"text":{"text":"hi"}}}' --as ann
  kith call Devices.SignOut '{"device_id":"laptop"}' --as ann
  kith call Messages.History - --json < request.json    # uses KITH_TOKEN

If the method changes data and you omit request_id, one is generated. The exit code is 4 if the server rejects
the request, 2 for a usage error, and 1 if the outcome is unknown.`
}

// Run implements `kith call`.
func (c *CallCmd) Run() error { return c.Execute(os.Stdin, os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *CallCmd) Execute(in io.Reader, out io.Writer) error {
	registry, err := server.Registry()
	if err != nil {
		return err
	}
	offered := registry.PublicMethods()
	if c.Method == "" || strings.HasSuffix(c.Method, ".") {
		return c.list(out, httpapi.Describe(offered))
	}
	if !slices.ContainsFunc(offered, func(m *entity.Method) bool { return m.Name == c.Method }) {
		return unknownMethod(c.Method, httpapi.Describe(offered))
	}
	request, err := c.request(in, registry.ByName(c.Method))
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), c.Timeout)
	defer cancel()
	reply, err := c.call(ctx, c.Method, request)
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("no response to %s within %v; the call may still have succeeded", c.Method, c.Timeout)
	case err != nil:
		return wrapServerError(err)
	case c.JSON:
		_, err := fmt.Fprintf(out, "%s\n", strings.TrimSpace(string(reply)))
		return err
	default:
		return printPretty(out, reply)
	}
}

// request reads and validates the JSON request, and generates a request_id if a command lacks one.
func (c *CallCmd) request(in io.Reader, m *entity.Method) ([]byte, error) {
	text := []byte(cmp.Or(c.Request, "{}"))
	if c.Request == "-" {
		var err error
		if text, err = io.ReadAll(io.LimitReader(in, wire.MaxMessageBytes+1)); err != nil {
			return nil, fmt.Errorf("read the request: %w", err)
		}
		if len(text) > wire.MaxMessageBytes {
			return nil, usage(fmt.Sprintf("the request is larger than %d bytes", wire.MaxMessageBytes))
		}
	}
	req := m.New()
	if err := wire.UnmarshalJSON(text, req); err != nil {
		return nil, usage(fmt.Sprintf("invalid %s request: %v", m.Name, err))
	}
	r := req.ProtoReflect()
	id := r.Descriptor().Fields().ByName("request_id")
	if m.ReadOnly() || id == nil || r.Has(id) {
		return text, nil
	}
	var members map[string]json.RawMessage
	if err := json.Unmarshal(text, &members); err != nil {
		return nil, usage(fmt.Sprintf("the %s request must be a JSON object: %v", m.Name, err))
	}
	delete(members, "requestId") // An empty camel-case field would be a duplicate.
	members["request_id"] = json.RawMessage(`"cli-` + rand.Text() + `"`)
	return json.Marshal(members)
}

// list prints the methods whose names start with c.Method.
func (c *CallCmd) list(out io.Writer, all httpapi.MethodList) error {
	found := all.Methods[:0:0]
	for _, m := range all.Methods {
		if strings.HasPrefix(strings.ToLower(m.Name), strings.ToLower(c.Method)) {
			found = append(found, m)
		}
	}
	if len(found) == 0 {
		return unknownMethod(c.Method, all)
	}
	all.Methods = found
	if c.JSON {
		return printJSON(out, all)
	}
	p := paletteFor(out)
	var b strings.Builder
	for _, m := range found {
		if c.Method == "" {
			fmt.Fprintf(&b, "%s {%s}\n", p.paint(bold, fmt.Sprintf("%-22s", m.Name)), p.paint(faint, fieldNames(m.Request)))
			continue
		}
		fmt.Fprintf(&b, "%s   %s on a %s\n", p.paint(bold, m.Name), m.Kind, m.On)
		describeFields(&b, p, all, m.Request, 1)
	}
	_, err := io.WriteString(out, b.String())
	return err
}

func fieldNames(fields []httpapi.FieldInfo) string {
	names := make([]string, len(fields))
	for i, f := range fields {
		names[i] = f.Name
	}
	return strings.Join(names, ", ")
}

// maxFieldDepth limits how many levels of nested fields are listed. Three levels are enough to show the
// fields of each message content type.
const maxFieldDepth = 3

// describeFields prints fields and their types, with nested fields indented.
func describeFields(b *strings.Builder, p palette, all httpapi.MethodList, fields []httpapi.FieldInfo, depth int) {
	for _, f := range fields {
		kind := f.Type
		if values := all.Enums[f.Type]; values != nil {
			kind = strings.Join(values, "|")
		}
		if f.Repeated {
			kind = "[" + kind + "]"
		}
		if f.OneOf != "" {
			kind += " (one of " + f.OneOf + ")"
		}
		fmt.Fprintf(b, "%s%-*s %s\n", strings.Repeat("    ", depth), 20, f.Name, p.paint(faint, kind))
		if below := all.Types[f.Type]; below != nil && depth < maxFieldDepth {
			describeFields(b, p, all, below, depth+1)
		}
	}
}

// maxSimilar limits the number of "did you mean" suggestions.
const maxSimilar = 3

// unknownMethod returns a usage error that suggests similar method names.
func unknownMethod(name string, all httpapi.MethodList) error {
	names := make([]string, len(all.Methods))
	for i, m := range all.Methods {
		names[i] = m.Name
	}
	text := fmt.Sprintf("unknown method %s", name)
	if near := similarNames(name, names); len(near) > 0 {
		text += "; did you mean " + strings.Join(near, " or ") + "?"
	} else {
		text += "; run `kith call` to list all methods"
	}
	return usage(text)
}

// similarNames returns the candidates that resemble name, closest first. It allows for wrong case, typos
// and a missing service name.
func similarNames(name string, candidates []string) []string {
	low := strings.ToLower(name)
	type distant struct {
		name  string
		edits int
	}
	var near []distant
	for _, c := range candidates {
		other := strings.ToLower(c)
		_, method, _ := strings.Cut(other, ".")
		n := config.EditDistance(low, other)
		if method == low || strings.HasPrefix(other, low) {
			n = min(n, 1)
		}
		if n <= max(2, len(name)/3) {
			near = append(near, distant{c, n})
		}
	}
	slices.SortStableFunc(near, func(a, b distant) int { return cmp.Compare(a.edits, b.edits) })
	names := make([]string, 0, maxSimilar)
	for _, d := range near[:min(len(near), maxSimilar)] {
		names = append(names, d.name)
	}
	return names
}
