package docsite

import (
	"encoding/json"
	"fmt"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

const kotlinIndent = "    "

// sdkSnippets returns the example request as calls of the TypeScript and Kotlin SDKs. It returns none for methods that
// the SDKs cannot call (server keys), have no types for (custom features), or call automatically (token refresh).
func (m *method) sdkSnippets() []snippet {
	if m.Internal || m.rpc.ParentFile().Package() != kithPackage || m.Name == "SignIn.Refresh" {
		return nil
	}
	var request object
	check(json.Unmarshal([]byte(m.Example()), &request))
	delete(request, "installation") // KithAuth stores it.
	return []snippet{
		{Name: "TypeScript", Language: "ts", Code: m.typeScriptCall(request), SDK: true},
		{Name: "Kotlin", Language: "kotlin", Code: m.kotlinCall(request), SDK: true},
	}
}

// isSignInStep reports whether an app calls m through KithAuth, which identifies the installation.
func (m *method) isSignInStep() bool {
	return m.Open && m.rpc.Input().Fields().ByName("installation") != nil
}

func (m *method) typeScriptCall(request object) string {
	fields := typeScriptFields(m.rpc.Input(), request)
	header := "// kith is an open KithClient.\n"
	call := "kith.call("
	switch {
	case m.isSignInStep():
		header = "// auth is a KithAuth.\n"
		call = "auth.call("
	case m.Open:
		header = "import { post } from '@kith/sdk/http';\n\nconst url = '" + defaultBaseURL + "';\n"
		call = "post(url, "
	case m.Retried():
		header = "import { randomId } from '@kith/sdk';\n\n" + header
		fields = append([]string{"request_id: randomId()"}, fields...)
	}
	body := "{}"
	if len(fields) > 0 {
		body = "{\n  " + strings.Join(fields, ",\n  ") + ",\n}"
	}
	return fmt.Sprintf("%sconst reply = await %s'%s', %s);", header, call, m.Name, body)
}

// typeScriptFields returns the properties of an object literal for a message's decoded JSON.
func typeScriptFields(d protoreflect.MessageDescriptor, message object) (fields []string) {
	for f := range each(d.Fields()) {
		value := message[string(f.Name())]
		if value != nil {
			fields = append(fields, string(f.Name())+": "+typeScriptValue(f, value))
		}
	}
	return fields
}

func typeScriptValue(f protoreflect.FieldDescriptor, value any) string {
	switch value := value.(type) {
	case []any:
		var items []string
		for _, item := range value {
			items = append(items, typeScriptValue(f, item))
		}
		return "[" + strings.Join(items, ", ") + "]"
	case object:
		return "{ " + strings.Join(typeScriptFields(f.Message(), value), ", ") + " }"
	case string:
		return "'" + value + "'"
	}
	return fmt.Sprint(value)
}

// kotlinCall omits request_id, which the Kotlin SDK fills in.
func (m *method) kotlinCall(request object) string {
	builder := kotlinBuilder(m.rpc.Input(), request, kotlinIndent)
	if m.isSignInStep() {
		builder += "\n" + kotlinIndent + ".setInstallation(auth.installation())"
	}
	receiver := "kith"
	about := "an open KithClient"
	if m.Open {
		receiver = "auth"
		about = "a KithAuth"
	}
	call := fmt.Sprintf("call(Api.%s.%s(), request)", m.rpc.Parent().Name(), m.javaName())
	if m.Name == "SignIn.Finish" {
		call = "finish(request)" // Unlike call, it stores the tokens.
	}
	return fmt.Sprintf(kotlinProgram, receiver, about, builder, call)
}

const kotlinProgram = `import kith.api.v1.*

// %[1]s is %[2]s.
val request = %[3]s
    .build()
val reply = %[1]s.%[4]s`

// javaName returns the name of m's function in Api.java.
func (m *method) javaName() string {
	name := strings.ToLower(m.Short()[:1]) + m.Short()[1:]
	if name == "import" { // a Java keyword
		return name + "_"
	}
	return name
}

// kotlinBuilder returns a builder for a message's decoded JSON, with one setter on each line.
func kotlinBuilder(d protoreflect.MessageDescriptor, message object, indent string) string {
	lines := []string{relativeName(d) + ".newBuilder()"}
	for f := range each(d.Fields()) {
		name := pascalCase(string(f.Name()), "_")
		switch value := message[string(f.Name())].(type) {
		case nil:
		case []any:
			for _, item := range value {
				lines = append(lines, fmt.Sprintf(".add%s(%s)", name, kotlinValue(f, item, indent)))
			}
		default:
			lines = append(lines, fmt.Sprintf(".set%s(%s)", name, kotlinValue(f, value, indent)))
		}
	}
	return strings.Join(lines, "\n"+indent)
}

func kotlinValue(f protoreflect.FieldDescriptor, value any, indent string) string {
	switch f.Kind() {
	case protoreflect.MessageKind:
		return kotlinBuilder(f.Message(), value.(object), indent+kotlinIndent)
	case protoreflect.EnumKind:
		return fmt.Sprintf("%s.%s", relativeName(f.Enum()), value)
	case protoreflect.StringKind:
		return fmt.Sprintf("%q", value)
	}
	return fmt.Sprint(value)
}
