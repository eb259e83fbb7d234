package main

import (
	"fmt"
	"html"
	"path"
	"slices"
	"strings"

	"google.golang.org/protobuf/compiler/protogen"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// javaDir holds the Kotlin SDK's tables. They are written in Java, which compiles much faster.
const javaDir = "sdk/kotlin/api/src/main/java/kith/api/v1"

var javaKeywords = strings.Fields(`abstract assert boolean break byte case catch char class const continue default do double else enum
	extends false final finally float for goto if implements import instanceof int interface long native new notify null package private
	protected public return short static super switch synchronized this throw throws transient true try void volatile wait while`)

// runTables generates the method and event tables of the SDKs. gen holds the public files.
func (a *publicAPI) runTables(gen *protogen.Plugin) error {
	types := map[string]bool{}
	for _, f := range gen.Files {
		if !f.Generate {
			continue
		}
		for _, m := range f.Messages {
			types[m.GoIdent.GoName] = true
		}
		for _, e := range f.Enums {
			types[e.GoIdent.GoName] = true
		}
	}
	a.goTables(gen.NewGeneratedFile(path.Join(publicRoot, publicGoDir, "tables"+generatedSuffix), ""), types)
	a.typeScriptTables(gen.NewGeneratedFile(path.Join(publicRoot, path.Dir(typesFile), "tables.gen.ts"), ""))
	a.swiftTypes(gen.NewGeneratedFile(path.Join(publicRoot, swiftFile), ""))
	for class, write := range map[string]func(*protogen.GeneratedFile){"Api": a.javaMethods, "Events": a.javaEvents, "Method": javaMethodClass} {
		if types[class] {
			return fmt.Errorf("the name %s is taken by a class of the Kotlin SDK; rename the type", class)
		}
		g := gen.NewGeneratedFile(path.Join(publicRoot, javaDir, class+".java"), "")
		g.P(generatedHeader, "\npackage ", publicPackage(serverPackage), ";\n")
		write(g)
	}
	return nil
}

// flags returns the names of the MethodInfo fields that are true for m.
func (m publicMethod) flags() (names []string) {
	for name, set := range map[string]bool{"Query": m.query, "HTTPOnly": m.httpOnly, "Open": m.open, "Always": m.always, "ServerKey": m.serverKey} {
		if set {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// docAs returns the method's comment, with the name at its start replaced.
func (m publicMethod) docAs(name string) string {
	if rest, ok := strings.CutPrefix(m.doc(), string(m.Desc.Name())+" "); ok {
		return name + " " + rest
	}
	return m.doc()
}

func (a *publicAPI) goTables(g *protogen.GeneratedFile, types map[string]bool) {
	g.P(generatedHeader, "\npackage api\n\nimport \"google.golang.org/protobuf/proto\"\n")
	infos := map[string]string{}
	var names []string
	for _, m := range a.methods {
		name := m.Parent.GoName + m.GoName
		flags := ""
		if types[name] {
			name += "Method"
		}
		for _, flag := range m.flags() {
			flags += ", " + flag + ": true"
		}
		g.P("// ", strings.ReplaceAll(m.docAs(name), "\n", "\n// "))
		g.P(fmt.Sprintf("var %s = Method[%s, %s]{MethodInfo{Name: %q%s}}\n", name, m.Input.GoIdent.GoName, m.Output.GoIdent.GoName, m.name(), flags))
		names = append(names, m.name())
		infos[m.name()] = name
	}
	slices.Sort(names)
	g.P("// methods is sorted by name.\nvar methods = []*MethodInfo{")
	for _, name := range names {
		g.P("&", infos[name], ".MethodInfo,")
	}
	g.P("}\n\n// NewEventBody returns an empty body for an [Event] of the given type, or nil if the type is unknown.")
	g.P("func NewEventBody(eventType uint32) proto.Message {\nswitch eventType {")
	for _, e := range a.events {
		g.P("case ", e.number, ":\nreturn new(", e.GoIdent.GoName, ")")
	}
	g.P("}\nreturn nil\n}")
}

func (a *publicAPI) typeScriptTables(g *protogen.GeneratedFile) {
	g.P(generatedHeader, "\n/** The methods that need HTTP, and whether each needs a token. */")
	g.P("export const httpMethods: Record<string, boolean | undefined> = {")
	for _, m := range a.methods {
		if m.httpOnly {
			g.P("  '", m.name(), "': ", !m.open, ",")
		}
	}
	g.P("};\n\n/** The commands whose request has an `epoch`. */")
	g.P("export const epochMethods: ReadonlySet<string> = new Set([")
	for _, m := range a.methods {
		if fieldNumber(m.Input, "epoch") != 0 {
			g.P("  '", m.name(), "',")
		}
	}
	g.P("]);")
}

// javaMethods writes a static function for each method. Unlike constants, functions load no message
// classes until they are called, and R8 removes the unused ones.
func (a *publicAPI) javaMethods(g *protogen.GeneratedFile) {
	g.P("/** The methods of Kith's API, by service. For example, {@code Api.Messages.send()}. */")
	g.P("public final class Api {\n  private Api() {}")
	for i, m := range a.methods {
		if i == 0 || a.methods[i-1].Parent != m.Parent {
			g.P("\n  ", javadoc(commentText(m.Parent.Comments)))
			g.P("  public static final class ", m.Parent.GoName, " {\n    private ", m.Parent.GoName, "() {}")
		}
		name := strings.ToLower(m.GoName[:1]) + m.GoName[1:]
		if slices.Contains(javaKeywords, name) {
			name += "_"
		}
		flags := "0"
		if names := m.flags(); names != nil {
			flags = "Method." + strings.Join(names, " | Method.")
		}
		in, out := javaName(m.Input), javaName(m.Output)
		g.P("\n    ", javadoc(m.docAs(m.name())))
		g.P("    public static Method<", in, ", ", out, "> ", name, "() {")
		g.P(fmt.Sprintf("      return new Method<>(%q, %s.getDefaultInstance(), %s.getDefaultInstance(), %s, %d, %d);\n    }",
			m.name(), in, out, flags, fieldNumber(m.Input, "request_id"), fieldNumber(m.Input, "conversation_id")))
		if i == len(a.methods)-1 || a.methods[i+1].Parent != m.Parent {
			g.P("  }")
		}
	}
	g.P("\n  /** Returns the number of the epoch field in a method's request, or 0 if it has none. */")
	g.P("  public static int epochField(String method) {\n    switch (method) {")
	for _, m := range a.methods {
		if number := fieldNumber(m.Input, "epoch"); number != 0 {
			g.P(fmt.Sprintf("      case %q: return %d;", m.name(), number))
		}
	}
	g.P("      default: return 0;\n    }\n  }\n}")
}

func (a *publicAPI) javaEvents(g *protogen.GeneratedFile) {
	g.P(`import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;

/** Decodes events and signals. */
public final class Events {
  private Events() {}

  /** Returns the decoded body of an {@link Event}, or null if its type is unknown. */
  public static MessageLite parse(int type, ByteString body) throws InvalidProtocolBufferException {
    switch (type) {`)
	for _, e := range a.events {
		g.P("      case ", e.number, ": return ", javaName(e.Message), ".parseFrom(body);")
	}
	g.P("      default: return null;\n    }\n  }\n}")
}

func javaMethodClass(g *protogen.GeneratedFile) {
	g.P(`import com.google.protobuf.MessageLite;

/** A method with its request and response types. {@link Api} lists Kith's methods. */
public final class Method<Req extends MessageLite, Res extends MessageLite> {
  /** Flags for the constructor. */
  public static final int Query = 1, HTTPOnly = 2, Open = 4, Always = 8, ServerKey = 16;

  private final String name;
  private final Req request;
  private final Res response;
  private final int flags, requestIdField, conversationIdField;

  /** Describes a method. Use this for the methods of a custom server. */
  public Method(String name, Req request, Res response, int flags, int requestIdField, int conversationIdField) {
    this.name = name;
    this.request = request;
    this.response = response;
    this.flags = flags;
    this.requestIdField = requestIdField;
    this.conversationIdField = conversationIdField;
  }

  /** Returns the name, such as "Messages.Send". */
  public String getName() { return name; }

  /** Returns the default instance of the request type. */
  public Req getRequest() { return request; }

  /** Returns the default instance of the response type. */
  public Res getResponse() { return response; }

  /** Reports whether the method only reads data. */
  public boolean isQuery() { return (flags & Query) != 0; }

  /** Reports whether the method is unavailable over WebSocket. */
  public boolean isHttpOnly() { return (flags & HTTPOnly) != 0; }

  /** Reports whether the method needs no token. */
  public boolean isOpen() { return (flags & Open) != 0; }

  /** Reports whether users with unmet requirements can call the method over HTTP. */
  public boolean isAlways() { return (flags & Always) != 0; }

  /** Reports whether the method requires a server key. */
  public boolean isServerKey() { return (flags & ServerKey) != 0; }

  /** Returns the number of the request's request_id field, or 0 if it has none. */
  public int getRequestIdField() { return requestIdField; }

  /** Returns the number of the request's conversation_id field, or 0 if it has none. */
  public int getConversationIdField() { return conversationIdField; }
}`)
}

func javaName(m *protogen.Message) string {
	return strings.TrimPrefix(string(m.Desc.FullName()), string(serverPackage)+".")
}

func javadoc(text string) string {
	escape := strings.NewReplacer("\n\n", " <p>", "\n", " ", "*/", "*&#47;", "@", "&#64;", `\`, "&#92;", "&#39;", "'", "&#34;", `"`)
	return "/** " + escape.Replace(html.EscapeString(text)) + " */"
}

func fieldNumber(m *protogen.Message, name protoreflect.Name) protoreflect.FieldNumber {
	if f := m.Desc.Fields().ByName(name); f != nil {
		return f.Number()
	}
	return 0
}
