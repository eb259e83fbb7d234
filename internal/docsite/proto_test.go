package docsite

import (
	"encoding/json"
	"strings"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
)

func TestProto_IncludesCustomFeatureOnlyOnItsServer(t *testing.T) {
	s := example("dev")
	says(t, s, protoDir+"example/todos/api/v1/todos.proto", "rpc Add(", "message TodoAdded", "!option (")
	says(t, s, protoDir+"example/todos/api/v1/event_type.proto", "EVENT_TYPE_TODO_ADDED", "!MESSAGE_SENT")
	s.Registry = must(entity.New(feature.All...))
	says(t, s, "/docs/proto.md", protoArchivePath, "kith/api/v1/messages.proto", "!todos")
}

func TestOpenAPI_OperationsDoNotClashWithSchemas(t *testing.T) {
	var spec struct {
		Paths      map[string]map[string]struct{ OperationID string }
		Components struct{ Schemas object }
	}
	check(json.Unmarshal(newSite(example()).openAPI(), &spec))
	for _, operations := range spec.Paths {
		for _, op := range operations {
			if name := strings.ToUpper(op.OperationID[:1]) + op.OperationID[1:] + "Response"; spec.Components.Schemas[name] != nil {
				t.Errorf("client generators derive the name %s from the operation %s, but a schema has that name", name, op.OperationID)
			}
		}
	}
}
