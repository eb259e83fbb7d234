package features_test

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// newServerWithTerms returns a server whose terms change an hour and two hours after its start. Only the
// second change is material.
func newServerWithTerms(t *testing.T) *server {
	s := newServer(t)
	pol, _ := policy.Profile("chatters")
	policy.KeyOf("accept_terms").Set(&pol, true)
	begin := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	in := func(texts ...string) (all []policy.TermsText) {
		for i, text := range texts {
			all = append(all, policy.TermsText{Language: []string{"en", "ru"}[i], Text: text})
		}
		return all
	}
	pol.Terms = &policy.Terms{
		{Number: 1, From: begin, Texts: in("Hello\n\nWe store names.\n\nBye", "Привет")},
		{Number: 2, From: begin.Add(time.Hour), Texts: in("Hello!\n\nWe store names.\n\nBye")},
		{Number: 3, From: begin.Add(2 * time.Hour), Material: true, Texts: in("Hello!\n\nWe store names.\n\nWe store images.")},
	}
	s.SetPolicy(pol)
	return s
}

func TestTerms_MaterialChangeNeedsAcceptance(t *testing.T) {
	t.Parallel()
	s := newServerWithTerms(t)
	alice := caller(1, "alice")
	required := func() bool {
		all := do[*pb.RequirementsResponse](s, alice, "Devices.Requirements", &pb.RequirementsRequest{}).Requirements
		return len(all) == 1 && all[0] == pb.Requirement_ACCEPT_TERMS
	}
	accept := func(version uint32) *entity.Error {
		_, refused := s.Try(alice, "Terms.Accept", &pb.AcceptTermsRequest{Version: version})
		return refused
	}
	hour := func() {
		if err := s.Advance(time.Hour); err != nil {
			t.Fatal(err)
		}
	}
	if !required() {
		t.Error("nothing is required of somebody who has accepted nothing")
	}
	if accept(2) == nil || accept(0) == nil || !required() {
		t.Error("a version that does not apply yet was accepted")
	}
	if refused := accept(1); refused != nil || required() {
		t.Errorf("after accepting: %v, required %v", refused, required())
	}
	hour()
	if required() {
		t.Error("a change that is not material is required")
	}
	hour()
	if !required() {
		t.Error("a material change is not required")
	}
	if refused := accept(3); refused != nil || required() {
		t.Errorf("after accepting: %v, required %v", refused, required())
	}
	ledger := do[*pb.ConsentHistoryResponse](s, alice, "Consents.History", &pb.ConsentHistoryRequest{Purpose: "terms"}).Entries
	if len(ledger) != 2 || ledger[0].Version != 3 || ledger[1].Version != 1 || ledger[0].DeviceId != "phone" {
		t.Errorf("the ledger has %v, want the versions 3 and 1", ledger)
	}
}

func TestTerms_ShowChanges(t *testing.T) {
	t.Parallel()
	s := newServerWithTerms(t)
	alice := caller(1, "alice")
	get := func(language string, version uint32) *pb.GetTermsResponse {
		return do[*pb.GetTermsResponse](s, alice, "Terms.Get", &pb.GetTermsRequest{Language: language, Version: version})
	}
	if got := get("ru-RU", 0); got.Text != "Привет" || got.Version != 1 || got.Next != 2 || !got.Required || got.Changes != nil {
		t.Errorf("%v, want the Russian version 1", got)
	}
	if got := get("fr", 0); got.Language != "en" {
		t.Errorf("the language is %s, want en", got.Language)
	}
	do[*pb.AcceptTermsResponse](s, alice, "Terms.Accept", &pb.AcceptTermsRequest{Version: 1})
	want := &pb.GetTermsResponse{Changes: []*pb.TermsChange{
		{Before: "Hello", After: "Hello!"}, {Before: "Bye", After: "We store images."},
	}}
	if got := get("en", 3); !proto.Equal(&pb.GetTermsResponse{Changes: got.Changes}, want) {
		t.Errorf("changes = %v, want %v", got.Changes, want.Changes)
	}
	if got := get("en", 1); got.Changes != nil {
		t.Errorf("changes of the accepted version = %v", got.Changes)
	}
}
