package docs

import (
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"kith/actors/entity"
	"kith/actors/pb"
)

const summary = "Kith is a server for messengers. Apps call its methods over WebSocket, with the unmodified Centrifuge SDKs, " +
	"or as `POST /v1/<Service>.<Method>` with JSON and a bearer token. Events arrive over the WebSocket, once and in order."

// markdown builds a Markdown document.
type markdown struct{ strings.Builder }

func (m *markdown) line(format string, args ...any) { fmt.Fprintf(m, format+"\n", args...) }

// prose makes a comment Markdown, in which "<id>" would be HTML.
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
	b.line("# Build on Kith\n\n%s", summary)
	for _, c := range s.chapters() {
		b.line("\n## %s\n", c.Title)
		for _, p := range c.Pages {
			b.line("- [%s](%s.md) %s", p.Title, p.Name, p.About)
		}
	}
	b.line("- [OpenAPI](%s) For generators of clients. Language models read [llms.txt](%s).", openAPIPath, llmsPath)
	for _, service := range s.services() {
		b.line("\n## %s\n\n%s\n\n| Method | What it does |\n| --- | --- |", service.Name, prose(service.About))
		for _, m := range service.Methods {
			b.line("| `%s` | %s |", m.Name, cell(firstSentence(s.comment(m.rpc))))
		}
	}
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
	b.line("- [OpenAPI](%s): All methods and types as JSON.\n\n## Methods\n", openAPIPath)
	for _, m := range s.methods {
		b.line("- [%s](%s/%[1]s.md): %[3]s", m.Name, home, firstSentence(s.comment(m.rpc)))
	}
	return []byte(b.String())
}

func (s *site) methodPage(m *method) string {
	var b markdown
	b.line("# %s\n\n%s\n\n%s", m.Name, prose(s.comment(m.rpc)), m.access())
	service := string(m.rpc.Parent().Name())
	b.line("[More about %s](index.md#%s).\n\n## Request\n", service, strings.ToLower(service))
	s.message(&b, m.rpc.Input(), m.required())
	b.line("\n## Reply\n")
	s.message(&b, m.rpc.Output(), nil)
	b.line("\n## Events that can follow\n")
	if len(m.Events) > 0 {
		b.line("| Event | Arrives as | Meaning |\n| --- | --- | --- |")
	}
	for _, name := range m.Events {
		as := "`publication`"
		if class(s.events[name]) == pb.Class_SIGNAL {
			as = "`message`, a [signal](sync.md#signals)"
		}
		b.line("| `%s` | %s | %s |", name, as, cell(firstSentence(s.comment(s.events[name]))))
	}
	if len(m.Later) > 0 {
		b.line("\nIn some cases, later or in other logs: %s.", codes(m.Later))
	} else if m.ReadOnly() {
		b.line("None.")
	} else if len(m.Events) == 0 {
		b.line("None of its own.")
	}
	b.line("\n## Limits\n\n%s\nThe [size of a request](requests.md#message-size) and the [rate of requests](limits.md) are limited for all methods.", s.limitsTable(m.Limits))
	b.line("\n## Refusals\n\nThe [common errors](requests.md#errors) apply to every method. " +
		"Checks that many methods share, as of membership, rights and contents, can refuse with other sentences, so decide by the code.")
	refusals := s.refusals(m)
	for _, name := range names(refusals) {
		code, _ := entity.CodeOfName(name)
		b.line("\n### `%s` %d\n\n- %s", name, code.HTTP(), prose(strings.Join(refusals[name], "\n- ")))
	}
	return b.String()
}

// access says how a method is called, and by whom.
func (m *method) access() string {
	kind, scope := "command", func(s pb.Op_Scope) string { return "`" + strings.ToLower(s.String()) + "`" }
	if m.ReadOnly() {
		kind = "query"
	}
	says := fmt.Sprintf("A **%s**: `POST /v1/%s`", kind, m.Name)
	if m.Gateway || m.Internal {
		says += ", over HTTP only."
	} else {
		says += fmt.Sprintf(", or `rpc('%s', request)` over WebSocket.", m.Name)
	}
	switch {
	case m.Open:
		says += " It needs no token."
	case m.Internal:
		says += " Only a server key with the scope " + scope(m.AsTenant) + " can call it."
	case m.AsTenant != 0:
		says += " A server key needs the scope " + scope(m.AsUser) + " to call it as a user, and " + scope(m.AsTenant) + " as the tenant."
	default:
		says += " A server key needs the scope " + scope(m.AsUser) + " to call it as a user."
	}
	if m.Always {
		says += " Over HTTP it also works for people who do not meet a requirement yet."
	}
	if m.Pace > 0 {
		says += " A repeat within " + formatValue(m.Pace, "") + " has no effect."
	}
	return says
}

func (s *site) message(b *markdown, d protoreflect.MessageDescriptor, required []string) {
	b.line("%s\n", prose(s.comment(d)))
	if d.Fields().Len() == 0 {
		b.line("It has no fields: `{}`.")
		return
	}
	b.line("| Field | Type | Meaning |\n| --- | --- | --- |")
	for f := range each(d.Fields()) {
		about := s.fieldComment(f)
		if slices.Contains(required, string(f.Name())) {
			about = "**Required.** " + about
		}
		if about == "" && f.Message() != nil {
			about = firstSentence(s.comment(f.Message()))
		}
		b.line("| `%s` | %s | %s |", f.Name(), fieldType(f), cell(about))
	}
}

func (s *site) fieldComment(f protoreflect.FieldDescriptor) string {
	if one := f.ContainingOneof(); one != nil && !one.IsSynthetic() {
		return strings.TrimSpace(fmt.Sprintf("One choice of *%s*. %s", one.Name(), s.comment(f)))
	}
	return s.comment(f)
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
	b.line("# Events and signals\n\nEach is `{type, seq, at, by, body}`: its name, its position in the log, the time in Unix milliseconds, " +
		"the user id of its author if it shows one, and the fields below. [Recovery and sync](sync.md) says how they arrive.")
	for _, group := range []struct {
		class       pb.Class
		name, about string
	}{
		{pb.Class_HISTORY, "Messages", "They stay in the log, and `Messages.History` returns them."},
		{pb.Class_SIGNAL, "Signals", "They have no `seq`, are never stored and may be lost. `channel` names their conversation, if any."},
		{pb.Class_CHANGE, "Changes", "They stay in the log for `recovery_window`. Queries return the state that results from them."},
	} {
		all := slices.DeleteFunc(names(s.events), func(name string) bool { return class(s.events[name]) != group.class })
		b.line("\n## %s\n\n%s\n\n%s", group.name, group.about, codes(all))
		for _, name := range all {
			b.line("\n### %s\n", name)
			s.message(&b, s.events[name], nil)
			if causes := s.causes(name); len(causes) > 0 {
				b.line("\nIt can follow %s.", codes(causes))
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
	b.line("# Types\n\nThe parts of requests, replies and events, as [JSON](requests.md#json). An enum that is left out has its first value.")
	for _, name := range names(s.types) {
		b.line("\n## %s\n", name)
		switch d := s.types[name].(type) {
		case protoreflect.MessageDescriptor:
			s.message(&b, d, nil)
		case protoreflect.EnumDescriptor:
			b.line("%s\n\n| Value | Meaning |\n| --- | --- |", prose(s.comment(d)))
			for v := range each(d.Values()) {
				b.line("| `%s` | %s |", v.Name(), cell(s.comment(v)))
			}
		}
	}
	return b.String()
}
