package entity_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	. "kith.example/test/entitytest"
)

func TestNewCall_AddressesEntityFromRequest(t *testing.T) {
	reg, err := Registry()
	if err != nil {
		t.Fatal(err)
	}
	other := ann
	other.Tenant = 2
	for _, c := range []struct {
		method string
		by     entity.Caller
		req    proto.Message
		want   entity.Ref
		id     string
	}{
		{"Counters.Do", ann, &DoRequest{CounterId: 7, RequestId: "r"}, entity.Conversation(1, 7), "r"},
		{"Counters.Do", ann, &DoRequest{CounterId: 1<<entity.NumberBits - 1}, entity.Conversation(1, 1<<entity.NumberBits-1), ""},
		{"Counters.Do", other, &DoRequest{CounterId: 7}, entity.Conversation(2, 7), ""},
		{"Counters.Mine", ann, &MineRequest{}, entity.User(1, "ann"), ""},
		{"Counters.Visit", ann, &VisitRequest{UserId: "bob"}, entity.User(1, "bob"), ""},
		{"Counters.Visit", other, &VisitRequest{UserId: "bob"}, entity.User(2, "bob"), ""},
		{"Counters.Pair", ann, &PairRequest{UserId: "bob"}, entity.Conversation(1, entity.Secret{}.DirectNumber(1, "ann", "bob")), ""},
		{"Counters.Pair", bob, &PairRequest{UserId: "ann"}, entity.Conversation(1, entity.Secret{}.DirectNumber(1, "ann", "bob")), ""},
		{"Counters.Make", ann, &MakeRequest{RequestId: "r"}, entity.Conversation(1, entity.Secret{}.CreatedNumber(1, "ann", "phone", "r")), "r"},
		{"Counters.Look", ann, &LookRequest{CounterId: 7}, entity.Conversation(1, 7), ""},
	} {
		call, err := reg.NewCall(reg.ByName(c.method), c.by, c.req)
		if err != nil {
			t.Errorf("%s %v: %v", c.method, c.req, err)
			continue
		}
		if call.To != c.want || call.RequestID != c.id || call.Caller != c.by || call.Req != proto.Message(c.req) || call.Method.Name != c.method {
			t.Errorf("%s %v: to %v by id %q, want %v %q", c.method, c.req, call.To, call.RequestID, c.want, c.id)
		}
	}
}

func TestNewCall_RejectsMissingTarget(t *testing.T) {
	reg, err := Registry()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		method string
		req    proto.Message
		code   entity.Code
	}{
		{"Counters.Told", &ToldRequest{}, entity.Unsupported},
		{"Counters.Do", &DoRequest{}, entity.Invalid},
		{"Counters.Do", &DoRequest{CounterId: 1 << entity.NumberBits}, entity.Invalid},
		{"Counters.Do", &DoRequest{CounterId: 1, RequestId: strings.Repeat("r", 65)}, entity.Invalid},
		{"Counters.Do", &DoRequest{CounterId: 1, RequestId: "a\x00b"}, entity.Invalid},
		{"Counters.Do", &DoRequest{CounterId: 1, RequestId: "\xff"}, entity.Invalid},
		{"Counters.Visit", &VisitRequest{}, entity.Invalid},
		{"Counters.Visit", &VisitRequest{UserId: "a b"}, entity.Invalid},
		{"Counters.Visit", &VisitRequest{UserId: strings.Repeat("u", 65)}, entity.Invalid},
		{"Counters.Pair", &PairRequest{}, entity.Invalid},
		{"Counters.Pair", &PairRequest{UserId: "a:b"}, entity.Invalid},
		{"Counters.Make", &MakeRequest{}, entity.Invalid},
		{"Counters.Look", &LookRequest{}, entity.Invalid},
	} {
		_, err := reg.NewCall(reg.ByName(c.method), ann, c.req)
		wantCode(t, err, c.code)
	}
}

func TestRegistry_ListsMethods(t *testing.T) {
	reg, err := Registry()
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, m := range reg.Methods() {
		names = append(names, m.Name)
		if reg.ByName(m.Name) != m || m.Feature != "counters" ||
			m.ReadOnly() != slices.Contains([]string{"Counters.Judge", "Counters.Look", "Counters.Sum"}, m.Name) ||
			m.Internal != slices.Contains([]string{"Counters.Told", "Counters.Sum", "Counters.Judge"}, m.Name) {
			t.Errorf("%+v", m)
		}
		if _, err := reg.NewCall(m, ann, m.New()); err == nil && m.Name != "Counters.Mine" {
			t.Errorf("%s takes an empty request", m.Name)
		}
	}
	want := []string{"Do", "Judge", "Look", "Make", "Mine", "Pair", "Redo", "Sum", "Tally", "Told", "Visit"}
	for i := range want {
		want[i] = "Counters." + want[i]
	}
	if !slices.Equal(names, want) {
		t.Errorf("methods = %q, want %q", names, want)
	}
	if reg.ByName("Counters.Nothing") != nil || reg.ByName("") != nil {
		t.Error("there is a method that nobody declared")
	}
}

func TestRegistry_ServerHasNoTestMethods(t *testing.T) {
	_, err := entity.New(Feature())
	if err == nil || !strings.Contains(err.Error(), "counters: no rpc takes DoRequest") {
		t.Errorf("err = %v", err)
	}
}

func TestRegistry_ReportsProtoMismatches(t *testing.T) {
	do := func(*entity.Tx, *DoRequest) (*DoResponse, error) { return nil, nil }
	feature := Feature()
	var parts []entity.Part // Without Do and the logs of users.
	parts = append(parts, feature.Parts[1:len(feature.Parts)-1]...)
	logs := feature.Parts[len(feature.Parts)-1]
	with := func(more ...entity.Part) []entity.Part { return append(slices.Clone(parts), more...) }
	for _, c := range []struct {
		name  string
		parts []entity.Part
		want  string
	}{
		{
			"an rpc without a handler",
			with(logs),
			"Counters.Do has no handler: list entity.Command(…) or entity.Query(…) of DoRequest in a feature's Parts, and the feature in actors/feature/feature.go",
		},
		{
			"a handler without an rpc",
			with(logs, entity.Command(do), entity.Command(func(*entity.Tx, *Said) (*DoResponse, error) { return nil, nil })),
			"no rpc takes Said",
		},
		{"two handlers", with(logs, entity.Command(do), entity.Command(do)), "no rpc takes DoRequest"},
		{
			"another reply",
			with(logs, entity.Command(func(*entity.Tx, *DoRequest) (*LookResponse, error) { return nil, nil })),
			"the handler returns LookResponse, the .proto says DoResponse",
		},
		{
			"a query that is a command",
			with(logs, entity.Query(func(*entity.View, *DoRequest) (*DoResponse, error) { return nil, nil })),
			"Counters.Do is a Query, so its rpc needs option idempotency_level = NO_SIDE_EFFECTS",
		},
		{
			"a hook before a query",
			with(logs, entity.Command(do), entity.Before(func(*entity.Tx, *LookRequest) error { return nil })),
			"Before(kith.test.LookRequest): there is no such command",
		},
		{"a hook before nothing", with(logs, entity.Command(do), entity.Before(func(*entity.Tx, *Said) error { return nil })), "there is no such command"},
		{
			"a hook after no event",
			with(logs, entity.Command(do), entity.After(func(*entity.Tx, *DoRequest) error { return nil })),
			"After(kith.test.DoRequest): not an event",
		},
		{
			"a consumer of a signal",
			with(logs, entity.Command(do), entity.ConsumedBy(entity.Consumer{Name: "x", Events: []proto.Message{&Pinged{}}})),
			"consumer x subscribes to Pinged, which is not a durable event",
		},
		{
			"two consumers of one name",
			with(logs, entity.Command(do), entity.ConsumedBy(entity.Consumer{Name: "clerk"})),
			`consumer name "clerk" is empty or already in use`,
		},
		{"a kind without rules", with(entity.Command(do)), "Counters.Mine: USER has no rules"},
		{"a kind with rules twice", with(logs, logs, entity.Command(do)), "duplicate rules for USER"},
	} {
		_, err := entity.NewIn(Package, entity.Feature{Name: "x", Parts: c.parts})
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", c.name, err, c.want)
		}
	}
}

func TestRegistry_ReportsInvalidRPC(t *testing.T) {
	_, err := entity.NewIn(Faulty, entity.Feature{Name: "faulty", Parts: []entity.Part{
		entity.Command(func(*entity.Tx, *HomelessRequest) (*FaultyResponse, error) { return nil, nil }),
		entity.Command(func(*entity.Tx, *LostRequest) (*FaultyResponse, error) { return nil, nil }),
		entity.Command(func(*entity.Tx, *LonelyRequest) (*FaultyResponse, error) { return nil, nil }),
		entity.Command(func(*entity.Tx, *OnceRequest) (*FaultyResponse, error) { return nil, nil }),
		entity.Command(func(*entity.Tx, *NamelessRequest) (*FaultyResponse, error) { return nil, nil }),
		entity.Command(func(*entity.Tx, *WordedRequest) (*FaultyResponse, error) { return nil, nil }),
		entity.Command(func(*entity.Tx, *NumberedRequest) (*FaultyResponse, error) { return nil, nil }),
		entity.Command(func(*entity.Tx, *SilentRequest) (*FaultyResponse, error) { return nil, nil }),
		entity.Command(func(*entity.Tx, *UnorderedRequest) (*FaultyResponse, error) { return nil, nil }),
		entity.Command(func(*entity.Tx, *AgelessRequest) (*FaultyResponse, error) { return nil, nil }),
		entity.Kind(pb.Kind_CONVERSATION, entity.KindRules{}),
		entity.Kind(pb.Kind_USER, entity.KindRules{Number: entity.SubjectNumber}),
	}})
	if err == nil {
		t.Fatal("nothing was reported")
	}
	for _, want := range []string{
		"Faulty.Homeless: no (op) option",
		`Faulty.Lost: LostRequest has no field "nowhere"`,
		`Faulty.Lonely: LonelyRequest has no string field "counter_id"`,
		"Faulty.Once: the request of a command needs a request_id",
		"Faulty.Nameless: nothing in the request names the entity",
		"Faulty.Worded: counter_id must be a uint64",
		"Faulty.Numbered: user_id must be a string",
		"Faulty.Silent is a Command, so its rpc must not have option idempotency_level = NO_SIDE_EFFECTS",
		"Faulty.Unordered: its request or reply has a map, which has no deterministic encoding",
		"Faulty.Ageless has since: 0 in its option",
		"Faulty.Unheard has no handler: ",
	} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("%q is not in\n%v", want, err)
		}
	}
}

// declare adds an empty message with one of our options to a file.
func declare(
	f *descriptorpb.FileDescriptorProto,
	name string,
	option protoreflect.ExtensionType,
	value proto.Message,
	fields ...*descriptorpb.FieldDescriptorProto,
) {
	options := &descriptorpb.MessageOptions{}
	proto.SetExtension(options, option, value)
	f.MessageType = append(f.MessageType, &descriptorpb.DescriptorProto{Name: proto.String(name), Options: options, Field: fields})
}

// checked declares messages in a file of their own and checks them.
func checked(t *testing.T, declare func(*descriptorpb.FileDescriptorProto)) (tables, events string) {
	t.Helper()
	return checkedIn(t, "kith.sample", declare)
}

func checkedIn(t *testing.T, pkg string, declare func(*descriptorpb.FileDescriptorProto)) (tables, events string) {
	t.Helper()
	f := &descriptorpb.FileDescriptorProto{Name: proto.String("sample.proto"), Package: proto.String(pkg)}
	declare(f)
	file, err := protodesc.NewFile(f, nil)
	if err != nil {
		t.Fatal(err)
	}
	types := &protoregistry.Types{}
	for i := range file.Messages().Len() {
		if err := types.RegisterMessage(dynamicpb.NewMessageType(file.Messages().Get(i))); err != nil {
			t.Fatal(err)
		}
	}
	tableErr, eventErr := entity.CheckTypes(types)
	say := func(err error) string {
		if err == nil {
			return ""
		}
		return err.Error()
	}
	return say(tableErr), say(eventErr)
}

// A channel's prefix identifies the kind of entity, so each kind needs its own prefix.
func TestRegistry_KindsHaveDistinctChannels(t *testing.T) {
	for _, c := range []struct{ first, second, want string }{
		{"a:", "b:", ""}, {"a:", "a:", "be unique (other kind: 70)"}, {"a:", "b", `channel prefix "b"`}, {"a:", "b:c:", `channel prefix "b:c:"`}, {"", "", ""},
	} {
		kinds := entity.Feature{Name: "x", Parts: []entity.Part{
			entity.Kind(70, entity.KindRules{Channel: c.first}), entity.Kind(80, entity.KindRules{Channel: c.second}),
		}}
		_, err := entity.NewIn(Package, Feature(), kinds)
		if got := fmt.Sprint(err); (err == nil) != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("channels %q and %q: %v, want %q", c.first, c.second, err, c.want)
		}
	}
}
