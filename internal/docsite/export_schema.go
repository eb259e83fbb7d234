package docsite

import (
	"bytes"
	"encoding/json"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"kith.example/actors/pb"
	"kith.example/docs"
)

const exportSchemaPath = home + "/export.schema.json"

// exportSchema returns the JSON Schema of a data export. export.schema.json describes the files, and this
// function adds the definitions of the exported tables and of messages.
func (s *site) exportSchema() []byte {
	var schema object
	check(json.Unmarshal(must(docs.Files.ReadFile("export.schema.json")), &schema))
	definitions := schema["definitions"].(object)

	used := &site{types: map[string]protoreflect.Descriptor{}}
	use := func(d protoreflect.MessageDescriptor) object {
		used.types[typeName(d)] = d
		used.addTypes(d)
		return ref(typeName(d))
	}
	use((&pb.MessageSent{}).ProtoReflect().Descriptor())
	var rowTypes []object
	tables := exportedTables()
	for _, name := range names(tables) {
		rowTypes = append(rowTypes, object{
			"if":   object{"properties": object{"table": object{"const": name}}},
			"then": object{"properties": object{"row": use(tables[name])}},
		})
	}
	definitions["ExportRow"].(object)["allOf"] = rowTypes
	for name, d := range used.types {
		definitions[name] = s.schema(d, nil)
	}
	removeFormats(schema)
	return bytes.ReplaceAll(must(json.MarshalIndent(schema, "", " ")), []byte(schemaPath), []byte("#/definitions/"))
}

// exportedTables returns the row types that an export can contain, by name.
func exportedTables() map[string]protoreflect.MessageDescriptor {
	tables := map[string]protoreflect.MessageDescriptor{}
	for t := range protoregistry.GlobalTypes.RangeMessages {
		if d := t.Descriptor(); proto.GetExtension(d.Options(), pb.E_Table).(*pb.Table).GetExport() != "" {
			tables[string(d.Name())] = d
		}
	}
	return tables
}

// removeFormats deletes OpenAPI's formats, such as "int64", which strict JSON Schema validators reject.
func removeFormats(schema object) {
	if _, isKeyword := schema["format"].(string); isKeyword {
		delete(schema, "format")
	}
	for _, value := range schema {
		if child, ok := value.(object); ok {
			removeFormats(child)
		}
	}
}
