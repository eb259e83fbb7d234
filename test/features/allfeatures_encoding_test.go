package features_test

import (
	"reflect"
	"testing"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/test/sim"
)

func TestAllFeatures_CallsSurviveForwardingToAnotherNode(t *testing.T) {
	t.Parallel()
	r, err := entity.New(feature.All...)
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range r.Methods() {
		call := entity.Call{
			Method: m, To: entity.Ref{Tenant: 3, Kind: m.On, ID: 1<<52 - 1}, RequestID: "r", Req: m.New(),
			Caller: entity.Caller{Tenant: 3, User: "ann", Number: entity.UserNumber(3, "ann"), Device: "phone", Limited: true},
		}
		sim.Fill(call.Req)
		b, err := call.Marshal()
		if err != nil {
			t.Fatal(err)
		}
		got, err := r.UnmarshalCall(b)
		if err != nil {
			t.Fatalf("%s: %v", m.Name, err)
		}
		req := got.Req
		got.Req = call.Req
		if !proto.Equal(req, call.Req) || !reflect.DeepEqual(*got, call) {
			t.Errorf("%+v %v became %+v %v", call, call.Req, *got, req)
		}
	}
	nothing, err := entity.NewIn("kith.nothing")
	if err != nil {
		t.Fatal(err)
	}
	m := r.ByName("Messages.Send")
	b, err := (&entity.Call{Method: m, Req: m.New()}).Marshal()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := nothing.UnmarshalCall(b); entity.Public(err).Code != entity.Unsupported {
		t.Errorf("a server without this method returns %v", err)
	}
}
