package docsite

import (
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/pb"
)

const summary = "Kith is a messaging server. Call its methods over WebSocket with the standard Centrifuge SDKs, " +
	"or over HTTP as `POST /v1/<Service>.<Method>` with JSON and a bearer token. Events are delivered over WebSocket, in order and without duplicates."

// markdown builds a Markdown document.
type markdown struct{ strings.Builder }

func (m *markdown) line(format string, args ...any) { fmt.Fprintf(m, format+"\n", args...) }

// prose converts a comment to Markdown. It escapes "<" outside code spans, so that text such as "<id>" is
// not parsed as HTML.
func prose(comment string) string {
	parts := strings.Split(comment, "`")
	for i := 0; i < len(parts); i += 2 {
		parts[i] = strings.ReplaceAll(parts[i], "<", `\<`)
	}
	return strings.Join(parts, "`")
}

func cell(comment string) string { return strings.ReplaceAll(prose(oneLine(comment)), "|", `\|`) }

func (s *site) indexPage() string {
	var b markdown
	b.line("# Kith documentation\n\n%s", summary)
	b.line("\nGo to the API reference for [apps](index.md#api-reference), [backends](index.md#backend-api) or [staff](index.md#staff-api).")
	for _, c := range s.chapters() {
		b.line("\n## %s\n", c.Title)
		for _, p := range c.Pages {
			b.line("- [%s](%s.md) %s", p.Title, p.Name, p.About)
		}
	}
	b.line("\n## Specifications\n\n- [OpenAPI](%s) The API specification, for client generators. For language models, see [llms.txt](%s).",
		openAPIPath, llmsPath)
	b.line("- [kith-proto.tgz](%s) The public [.proto files](proto.md), as one archive.", protoArchivePath)
	s.methodIndex(&b)
	return b.String()
}

// llms returns the index in the format of llmstxt.org.
func (s *site) llms() []byte {
	var b markdown
	b.line("# Kith\n\n> %s", summary)
	for _, c := range s.chapters() {
		b.line("\n## %s\n", c.Title)
		for _, p := range c.Pages {
			b.line("- [%s](%s/%s.md): %s", p.Title, home, p.Name, p.About)
		}
	}
	b.line("\n## Specifications\n\n- [OpenAPI](%s): All methods and types as JSON.", openAPIPath)
	for _, section := range s.sections() {
		b.line("\n## %s\n", section.Title)
		for _, service := range section.Services {
			for _, m := range service.Methods {
				b.line("- [%s](%s/%[1]s.md): %[3]s", m.Name, home, firstSentence(s.comment(m.rpc)))
			}
		}
	}
	return []byte(b.String())
}

func (s *site) methodPage(m *method) string {
	var b markdown
	b.line("# %s\n\n%s\n\n%s", m.Name, prose(s.comment(m.rpc)), m.access())
	service := string(m.rpc.Parent().Name())
	b.line("[More about %s](index.md#%s).\n\n## Request\n", service, strings.ToLower(service))
	s.message(&b, m.rpc.Input(), m.required())
	b.line("\n## Response\n")
	s.message(&b, m.rpc.Output(), nil)
	b.line("\n## Events\n")
	if len(m.Events) > 0 {
		b.line("| Event | Delivered as | Description |\n| --- | --- | --- |")
	}
	for _, name := range m.Events {
		as := "`publication`"
		if class(s.events[name]) == pb.Class_SIGNAL {
			as = "`message`, a [signal](sync.md#receive-live-events)"
		}
		b.line("| `%s` | %s | %s |", name, as, cell(firstSentence(s.comment(s.events[name]))))
	}
	if len(m.Later) > 0 {
		b.line("\nThis method can cause these events indirectly, either later or in other logs: %s.", codes(m.Later))
	} else if m.ReadOnly() {
		b.line("This method emits no events.")
	} else if len(m.Events) == 0 {
		b.line("This method emits no events directly.")
	}
	b.line("\n## Limits\n\n%s\nAll methods are subject to the [request size limit](api.md#stay-within-the-limits) and to [rate limits](limits.md).",
		s.limitsTable(m.Limits))
	s.methodErrors(&b, m)
	return b.String()
}

// access returns a paragraph that explains how to call m and which credentials it requires.
func (m *method) access() string {
	kind := "command"
	scope := func(s pb.Op_Scope) string { return "`" + strings.ToLower(s.String()) + "`" }
	if m.ReadOnly() {
		kind = "query"
	}
	says := fmt.Sprintf("Call this **%s** with `POST /v1/%s`", kind, m.Name)
	if m.Gateway || m.Internal {
		says += ". It is available only over HTTP."
	} else {
		says += fmt.Sprintf(", or with `rpc('%s', request)` over WebSocket.", m.Name)
	}
	switch {
	case m.Open:
		says += " No authentication is required."
	case m.Internal:
		says += " Only a server key with the scope " + scope(m.AsTenant) + " can call it."
	case m.AsTenant != 0:
		says += " A server key needs the scope " + scope(m.AsUser) + " to call it as a user, and " + scope(m.AsTenant) + " to call it as the tenant."
	default:
		says += " A server key needs the scope " + scope(m.AsUser) + " to call it as a user."
	}
	if m.Always {
		says += " Over HTTP, it also works for users with unmet requirements, such as accepting the terms."
	}
	switch m.Limited {
	case pb.Op_DENY:
		says += " Limited users cannot call it."
	case pb.Op_PRIVATE_ONLY:
		says += " Limited users cannot use it in public conversations or with strangers."
	}
	for _, p := range m.Needs(m.New()) {
		says += " If `users_" + strings.ToLower(p.String()) + "` is off, users get `server_key_only`."
	}
	if m.Pace > 0 {
		says += " Calling it again within " + formatValue(m.Pace, "") + " has no effect."
	}
	return says
}

func (s *site) message(b *markdown, d protoreflect.MessageDescriptor, required []string) {
	b.line("%s\n", prose(s.comment(d)))
	if d.Fields().Len() == 0 {
		b.line("This object has no fields: `{}`.")
		return
	}
	b.line("| Field | Type | Description |\n| --- | --- | --- |")
	for f := range each(d.Fields()) {
		about := s.fieldComment(f)
		if slices.Contains(required, string(f.Name())) {
			about = "**Required.** " + about
		}
		b.line("| `%s` | %s | %s |", f.Name(), fieldType(f), cell(about))
	}
}

func fieldType(f protoreflect.FieldDescriptor) string {
	name, format := scalar(f.Kind())
	switch d := fieldTypeDescriptor(f); {
	case d != nil && d.FullName() == envelope:
		name = "[Event](events.md)"
	case d != nil:
		name = fmt.Sprintf("[%s](types.md#%s)", typeName(d), strings.ToLower(typeName(d)))
	case format == "byte":
		name = "base64"
	}
	if f.IsList() {
		return "list of " + name
	}
	return name
}

// fieldTypeDescriptor returns the message or the enum that is a field's type, or nil.
func fieldTypeDescriptor(f protoreflect.FieldDescriptor) protoreflect.Descriptor {
	if f.Enum() != nil {
		return f.Enum()
	}
	return f.Message()
}

func (s *site) eventsPage() string {
	var b markdown
	b.line("# Events and signals\n\nEvery event has the form `{type, seq, at, by, body}`. `type` is its name, `seq` is its position in the log, and `at` is its time in Unix milliseconds. " +
		"`by` is the author's user ID, if visible, and `body` contains the fields listed below. See [Recovery and sync](sync.md) for how events are delivered.")
	for _, group := range []struct {
		class       pb.Class
		name, about string
	}{
		{pb.Class_HISTORY, "Messages", "These events are stored as the conversation's history, and `Messages.History` returns them."},
		{
			pb.Class_SIGNAL,
			"Signals",
			"Signals have no `seq`, are never stored and may be lost. If a signal belongs to a conversation, `channel` identifies it.",
		},
		{pb.Class_CHANGE, "Changes", "These events report state changes, and are kept for `recovery_window`. Use queries to read the current state."},
	} {
		all := slices.DeleteFunc(names(s.events), func(name string) bool { return class(s.events[name]) != group.class })
		b.line("\n## %s\n\n%s\n\n%s", group.name, group.about, codes(all))
		for _, name := range all {
			b.line("\n### %s\n", name)
			s.message(&b, s.events[name], nil)
			if causes := s.causes(name); len(causes) > 0 {
				b.line("\nMethods that can cause this event: %s.", codes(causes))
			}
		}
	}
	return b.String()
}

func (s *site) causes(event string) (methods []string) {
	for _, m := range s.methods {
		if slices.Contains(m.Events, event) || slices.Contains(m.Later, event) {
			methods = append(methods, m.Name)
		}
	}
	return methods
}

func codes(names []string) string { return "`" + strings.Join(names, "`, `") + "`" }

func (s *site) typesPage() string {
	var b markdown
	b.line("# Types\n\nThis page lists the [JSON](api.md#call-over-http) types used in requests, responses and events. An omitted enum field defaults to the enum's first value.")
	for _, name := range names(s.types) {
		b.line("\n## %s\n", name)
		switch d := s.types[name].(type) {
		case protoreflect.MessageDescriptor:
			s.message(&b, d, nil)
		case protoreflect.EnumDescriptor:
			b.line("%s\n\n| Value | Description |\n| --- | --- |", prose(s.comment(d)))
			for v := range each(d.Values()) {
				b.line("| `%s` | %s |", v.Name(), cell(s.comment(v)))
			}
		}
	}
	return b.String()
}
