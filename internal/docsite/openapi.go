package docsite

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/entity"
)

type object = map[string]any

const schemaPath = "#/components/schemas/"

// openAPI returns the OpenAPI document for the HTTP API. It uses OpenAPI 3.0, which more code generators
// support than 3.1.
func (s *site) openAPI() []byte {
	paths := filePaths()
	schemas := object{"Problem": s.problemSchema()}
	tags := []object{}
	for _, d := range s.types {
		schemas[s.schemaName(d)] = s.schema(d, nil)
	}
	for _, section := range s.sections() {
		for _, service := range section.Services {
			tags = append(tags, object{"name": service.Name, "description": service.About})
		}
	}
	for _, m := range s.methods {
		paths["/v1/"+m.Name] = object{"post": s.operation(m)}
		schemas[typeName(m.rpc.Input())] = s.schema(m.rpc.Input(), m.required())
		schemas[s.schemaName(m.rpc.Output())] = s.schema(m.rpc.Output(), nil)
	}
	paths["/v1/export"] = object{"get": s.download()}
	s.addEventSchemas(schemas)
	return must(json.Marshal(object{
		"openapi": "3.0.3", "servers": []object{{"url": "/"}}, "tags": tags, "paths": paths,
		"info":     object{"title": "Kith", "version": fmt.Sprint(entity.Contract), "description": summary},
		"security": []object{{"token": []string{}}},
		"components": object{"schemas": schemas, "securitySchemes": object{
			"token": object{"type": "http", "scheme": "bearer", "description": "A user token or a server key."},
		}},
	}))
}

func (s *site) operation(m *method) object {
	op := object{
		"operationId": m.operationID(), "tags": []protoreflect.Name{m.rpc.Parent().Name()},
		"summary": firstSentence(s.comment(m.rpc)), "description": s.comment(m.rpc) + "\n\n" + m.access(),
		"externalDocs": object{"url": s.address(m.Name)},
		"requestBody":  object{"required": true, "content": content("application/json", ref(typeName(m.rpc.Input())))},
		"responses": object{
			"200":     object{"description": "A successful response.", "content": content("application/json", ref(s.schemaName(m.rpc.Output())))},
			"default": problemResponse(s.errorSummary(m)),
		},
	}
	if m.Open {
		op["security"] = []object{}
	} else if !m.Internal {
		op["parameters"] = []object{userHeader}
	}
	return op
}

// operationID returns "messagesSend" for Messages.Send.
func (m *method) operationID() string {
	return strings.ToLower(m.Name[:1]) + strings.ReplaceAll(m.Name[1:], ".", "")
}

// schemaName returns the name of d's schema. Client generators name a type of their own by
// appending "Response" to each operation ID, so a schema with such a name gets a suffix.
func (s *site) schemaName(d protoreflect.Descriptor) string {
	name := typeName(d)
	operation, ok := strings.CutSuffix(name, "Response")
	if ok && slices.ContainsFunc(s.methods, func(m *method) bool { return string(m.rpc.Parent().Name()+m.rpc.Name()) == operation }) {
		return name + "Body"
	}
	return name
}

func content(mediaType string, schema object) object {
	return object{mediaType: object{"schema": schema}}
}

func problemResponse(description string) object {
	return object{"description": description, "content": content("application/problem+json", ref("Problem"))}
}

// download returns the OpenAPI operation for GET /v1/export, which is not an RPC method.
func (s *site) download() object {
	return object{
		"operationId": "downloadExport", "tags": []string{"Accounts"}, "externalDocs": object{"url": home + "/requests#download-a-data-export"},
		"summary": "Downloads the caller's data export. Request the export with Accounts.Export first.",
		"responses": object{
			"200":     object{"description": "The data export, as a ZIP file.", "content": content("application/zip", binarySchema)},
			"default": downloadError,
		},
	}
}

func (s *site) schema(d protoreflect.Descriptor, required []string) object {
	if e, ok := d.(protoreflect.EnumDescriptor); ok {
		var values []protoreflect.Name
		for v := range each(e.Values()) {
			values = append(values, v.Name())
		}
		return described(object{"type": "string", "enum": values}, s.comment(d))
	}
	fields := object{}
	for f := range each(d.(protoreflect.MessageDescriptor).Fields()) {
		schema := scalarSchema(f.Kind())
		if d := fieldTypeDescriptor(f); d != nil {
			schema = ref(s.schemaName(d))
		}
		if f.IsList() {
			schema = object{"type": "array", "items": schema}
		}
		fields[string(f.Name())] = described(schema, s.fieldComment(f))
	}
	return described(record(fields, required...), s.comment(d))
}

// addEventSchemas adds a schema for each event, and an Event union discriminated by "type".
func (s *site) addEventSchemas(schemas object) {
	all := []object{}
	mapping := object{}
	for _, name := range names(s.events) {
		body := typeName(s.events[name])
		schemas[body] = s.schema(s.events[name], nil)
		schemas[body+"Event"] = record(object{
			"type":    described(object{"type": "string", "enum": []string{name}}, "The name of the event."),
			"seq":     describedScalar(protoreflect.Int64Kind, "The event's position in its log. Signals have none."),
			"at":      describedScalar(protoreflect.Int64Kind, "The time of the event, in Unix milliseconds."),
			"by":      describedScalar(protoreflect.StringKind, "The author's user ID, if visible."),
			"channel": describedScalar(protoreflect.StringKind, "Set only for a signal that belongs to a conversation: that conversation's channel."),
			"body":    described(ref(body), firstSentence(s.comment(s.events[name]))),
		}, "type", "body")
		all = append(all, ref(body+"Event"))
		mapping[name] = schemaPath + body + "Event"
	}
	schemas["Event"] = object{"oneOf": all, "discriminator": object{"propertyName": "type", "mapping": mapping}}
}

func ref(name string) object { return object{"$ref": schemaPath + name} }

func record(fields object, required ...string) object {
	schema := object{"type": "object", "properties": fields}
	if len(required) > 0 {
		schema["required"] = required
	}
	return schema
}

func described(schema object, comment string) object {
	if comment == "" {
		return schema
	}
	if schema["$ref"] != nil { // OpenAPI 3.0 ignores siblings of $ref.
		schema = object{"allOf": []object{schema}}
	}
	schema["description"] = comment
	return schema
}

func describedScalar(k protoreflect.Kind, comment string) object {
	return described(scalarSchema(k), comment)
}

func scalarSchema(k protoreflect.Kind) object {
	name, format := scalar(k)
	if format == "" {
		return object{"type": name}
	}
	return object{"type": name, "format": format}
}

// scalar returns the OpenAPI type and format of a protobuf kind, as wire.AppendJSON encodes it. Unlike
// protojson, AppendJSON encodes 64-bit integers as numbers.
func scalar(k protoreflect.Kind) (name, format string) {
	switch k {
	case protoreflect.StringKind:
		return "string", ""
	case protoreflect.BytesKind:
		return "string", "byte"
	case protoreflect.BoolKind:
		return "boolean", ""
	case protoreflect.FloatKind, protoreflect.DoubleKind:
		return "number", k.String()
	case protoreflect.Int32Kind:
		return "integer", "int32"
	}
	return "integer", "int64"
}
