package main

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"google.golang.org/protobuf/compiler/protogen"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// swiftFile is the path of the generated Swift types, relative to the repository root.
const swiftFile = "sdk/swift/Sources/Kith/API.gen.swift"

// pushMessage is the payload of a push notification. No method or event references it.
const pushMessage protoreflect.FullName = "kith.v1.PushNotification"

// swiftServices are the services that get Swift types. Swift has no way to skip unused types while it compiles, so the list
// is limited to what a chat app needs.
var swiftServices = strings.Fields(`Accounts Assistants Consents Contacts Devices Dialogs Directs Files Groups Messages People Pins Privacy
	Profiles Push Reactions Receipts Reports SignIn Terms Threads Typing`)

var swiftKeywords = strings.Fields(`as associatedtype break case catch class continue default defer deinit do else enum extension fallthrough
	false fileprivate for func guard if import in init inout internal is let nil operator private protocol public repeat rethrows return
	self static struct subscript super switch throw throws true try typealias var where while`)

// A swiftWriter generates Codable types for the server's JSON.
type swiftWriter struct {
	text     strings.Builder
	messages map[string]*protogen.Message // by Swift name
	enums    map[string]*protogen.Enum    // by Swift name
}

// swiftTypes writes the Swift SDK's types, and the traits of all methods.
func (a *publicAPI) swiftTypes(g *protogen.GeneratedFile) {
	w := &swiftWriter{messages: map[string]*protogen.Message{}, enums: map[string]*protogen.Enum{}}
	methods := slices.DeleteFunc(slices.Clone(a.methods), func(m publicMethod) bool {
		return m.serverKey || !slices.Contains(swiftServices, m.Parent.GoName)
	})
	files := map[string]bool{"kernel.proto": true}
	for _, m := range methods {
		files[path.Base(m.Location.SourceFile)] = true
	}
	events := slices.DeleteFunc(slices.Clone(a.events), func(e publicEvent) bool { return !files[path.Base(e.Location.SourceFile)] })

	w.line("extension API {")
	w.services(methods)
	w.events(events)
	for _, f := range a.files {
		if i := slices.IndexFunc(f.Messages, func(m *protogen.Message) bool { return m.Desc.FullName() == pushMessage }); i >= 0 {
			w.use(f.Messages[i])
		}
	}
	for _, name := range slices.Sorted(maps.Keys(w.enums)) {
		w.enum(w.enums[name])
	}
	for _, name := range slices.Sorted(maps.Keys(w.messages)) {
		w.message(w.messages[name])
	}
	w.line("\n    /// Changes whenever the generated types do.")
	w.line("    static let schemaVersion = \"%.8x\"", sha256.Sum256([]byte(w.text.String())))
	w.traits(a.methods)
	w.line("}")
	g.P(generatedHeader, "\nimport Foundation\n\n", strings.TrimSpace(w.text.String()))
}

func (w *swiftWriter) line(format string, args ...any) {
	fmt.Fprintf(&w.text, format+"\n", args...)
}

func (w *swiftWriter) comment(indent, text string) {
	for line := range strings.Lines(text) {
		w.line("%s", strings.TrimRight(indent+"/// "+line, " \n"))
	}
}

// use marks m and all types that it references for output, and returns its Swift name.
func (w *swiftWriter) use(m *protogen.Message) string {
	name := typeName(m.Desc)
	if w.messages[name] != nil || m.Desc.FullName() == eventMessage { // Event is handwritten.
		return name
	}
	w.messages[name] = m
	for _, f := range m.Fields {
		if f.Message != nil {
			w.use(f.Message)
		}
		if f.Enum != nil {
			w.enums[typeName(f.Enum.Desc)] = f.Enum
		}
	}
	return name
}

func (w *swiftWriter) services(methods []publicMethod) {
	for i, m := range methods {
		if i == 0 || methods[i-1].Parent != m.Parent {
			w.comment("    ", commentText(m.Parent.Comments))
			w.line("    public enum %s {", m.Parent.GoName)
		}
		name := swiftName(m.GoName)
		w.comment("        ", m.docAs(m.name()))
		w.line("        public static var %s: APIMethod<%s, %s> { APIMethod(%q) }", name, w.use(m.Input), w.use(m.Output), m.name())
		if i == len(methods)-1 || methods[i+1].Parent != m.Parent {
			w.line("    }\n")
		}
	}
}

func (w *swiftWriter) events(events []publicEvent) {
	w.line("    /// The body of an ``Event``. Newer versions of the SDK can add cases.")
	w.line("    public indirect enum EventBody: Equatable, Sendable {")
	for _, e := range events {
		w.line("        case %s(%s)", swiftName(e.GoIdent.GoName), w.use(e.Message))
	}
	w.line("        /// The body of any other type, including types that are newer than this SDK.")
	w.line("        case other(JSONValue)\n")
	w.line("        init(type: String, fields: FieldDecoder) throws {")
	w.line("            switch type {")
	for _, e := range events {
		w.line("            case %q: self = try .%s(fields.decode(\"body\", %s()))", e.Desc.Name(), swiftName(e.GoIdent.GoName), typeName(e.Desc))
	}
	w.line("            default: self = try .other(fields.decode(\"body\", JSONValue.null))")
	w.line("            }\n        }\n")
	w.line("        var value: any Encodable {")
	w.line("            switch self {")
	for _, e := range events {
		w.line("            case .%s(let body): body", swiftName(e.GoIdent.GoName))
	}
	w.line("            case .other(let body): body")
	w.line("            }\n        }\n    }")
}

func (w *swiftWriter) enum(e *protogen.Enum) {
	w.line("")
	w.comment("    ", commentText(e.Comments))
	w.line("    public struct %s: APIEnum {", typeName(e.Desc))
	w.line("        public let rawValue: String")
	w.line("        public init(rawValue: String) { self.rawValue = rawValue }")
	for _, v := range e.Values {
		w.comment("        ", commentText(v.Comments))
		w.line("        public static var %s: Self { Self(rawValue: %q) }", swiftCase(v), v.Desc.Name())
	}
	w.line("    }")
}

func (w *swiftWriter) message(m *protogen.Message) {
	w.line("")
	w.comment("    ", commentText(m.Comments))
	w.line("    public struct %s: Codable, Equatable, Sendable {", typeName(m.Desc))
	if len(m.Fields) == 0 {
		w.line("        public init() {}\n    }")
		return
	}
	var parameters []string
	for _, f := range m.Fields {
		kind, zero := swiftType(f)
		wrapper := ""
		if f.Message != nil && !f.Desc.IsList() {
			wrapper = "@Indirect "
		}
		w.comment("        ", commentText(f.Comments))
		w.line("        %spublic var %s: %s", wrapper, swiftName(f.Desc.JSONName()), kind)
		parameters = append(parameters, fmt.Sprintf("%s: %s = %s", swiftName(f.Desc.JSONName()), kind, zero))
	}
	w.line("\n        public init(%s) {", strings.Join(parameters, ", "))
	for _, f := range m.Fields {
		w.line("            self.%[1]s = %[1]s", swiftName(f.Desc.JSONName()))
	}
	w.line("        }\n\n        public init(from decoder: any Decoder) throws {")
	w.line("            let json = try FieldDecoder(decoder)")
	for _, f := range m.Fields {
		_, zero := swiftType(f)
		w.line("            self.%s = try json.decode(%q, %s)", swiftName(f.Desc.JSONName()), f.Desc.Name(), zero)
	}
	w.line("        }\n\n        public func encode(to encoder: any Encoder) throws {")
	w.line("            var json = FieldEncoder(encoder)")
	for _, f := range m.Fields {
		_, zero := swiftType(f)
		w.line("            try json.encode(%q, self.%s, unless: %s)", f.Desc.Name(), swiftName(f.Desc.JSONName()), zero)
	}
	w.line("        }\n    }")
}

// traits writes a table that lets the SDK call methods that have no generated types.
func (w *swiftWriter) traits(methods []publicMethod) {
	w.line("\n    static func traits(ofMethod name: String) -> MethodTraits? {")
	w.line("        switch name {")
	for _, m := range methods {
		var traits []string
		for trait, set := range map[string]bool{
			".query": m.query, ".httpOnly": m.httpOnly, ".noToken": m.open, ".whileRestricted": m.always,
			".requestId": fieldNumber(m.Input, "request_id") != 0,
			".epoch":     fieldNumber(m.Input, "epoch") != 0,
		} {
			if set {
				traits = append(traits, trait)
			}
		}
		slices.Sort(traits)
		w.line("        case %q: [%s]", m.name(), strings.Join(traits, ", "))
	}
	w.line("        default: nil\n        }\n    }")
}

// swiftType returns a field's type, and the value that JSON omits.
func swiftType(f *protogen.Field) (kind, zero string) {
	switch f.Desc.Kind() {
	case protoreflect.MessageKind:
		kind = typeName(f.Message.Desc)
	case protoreflect.EnumKind:
		kind, zero = typeName(f.Enum.Desc), "."+swiftCase(f.Enum.Values[0])
	case protoreflect.StringKind:
		kind, zero = "String", `""`
	case protoreflect.BytesKind:
		kind, zero = "Data", "Data()"
	case protoreflect.BoolKind:
		kind, zero = "Bool", "false"
	case protoreflect.FloatKind, protoreflect.DoubleKind:
		kind, zero = "Double", "0"
	case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		kind, zero = "UInt64", "0"
	case protoreflect.Int64Kind, protoreflect.Sint64Kind, protoreflect.Sfixed64Kind:
		kind, zero = "Int64", "0"
	default:
		kind, zero = "Int", "0"
	}
	switch {
	case f.Desc.IsList():
		return "[" + kind + "]", "[]"
	case f.Desc.HasPresence():
		return kind + "?", "nil"
	}
	return kind, zero
}

// swiftName returns a name in lower camel case, escaped if it is a keyword.
func swiftName(camelCase string) string {
	name := strings.ToLower(camelCase[:1]) + camelCase[1:]
	if slices.Contains(swiftKeywords, name) {
		return "`" + name + "`"
	}
	return name
}

// swiftCase returns the name of an enum value. For example, WEB_PUSH becomes webPush.
func swiftCase(v *protogen.EnumValue) string {
	if strings.HasSuffix(string(v.Desc.Name()), "_UNSPECIFIED") {
		return "unspecified"
	}
	var name strings.Builder
	for word := range strings.SplitSeq(string(v.Desc.Name()), "_") {
		name.WriteString(word[:1] + strings.ToLower(word[1:]))
	}
	return swiftName(name.String())
}
