// Package terms serves the terms of service and records their acceptance. The texts come from the
// tenant's policy.
package terms

import (
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Feature registers the Terms service.
var Feature = entity.Feature{Name: "terms", Parts: []entity.Part{
	entity.Query(get),
	entity.Command(accept),
}}

func get(v *entity.View, req *pb.GetTermsRequest) (*pb.GetTermsResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	all := v.Policy().Terms
	current := all.Current(v.Now())
	shown := current
	if req.Version != 0 {
		shown = all.Version(req.Version)
	}
	switch {
	case shown == nil && req.Version != 0:
		return nil, errTermsVersionNotFound.With(req.Version)
	case shown == nil:
		return &pb.GetTermsResponse{}, nil
	}
	text := textIn(shown, req.Language)
	resp := &pb.GetTermsResponse{
		Version: shown.Number, From: shown.From.UnixMilli(), Required: user.TermsRequired(v),
		Language: text.Language, Text: text.Markdown(), Accepted: user.LastConsent(v, user.Terms).GetVersion(),
	}
	if current != nil && all.Version(current.Number+1) != nil {
		resp.Next = current.Number + 1
	}
	if old := all.Version(resp.Accepted); old != nil && old.Number != shown.Number {
		resp.Changes = changes(textIn(old, text.Language).Markdown(), text.Markdown())
	}
	return resp, nil
}

// textIn returns the text for a language tag such as "zh-CN", falling back to the version's first text.
func textIn(version *policy.TermsVersion, language string) policy.TermsText {
	short, _, _ := strings.Cut(strings.ToLower(language), "-")
	for _, text := range version.Texts {
		if text.Language == short {
			return text
		}
	}
	return version.Texts[0]
}

func accept(tx *entity.Tx, req *pb.AcceptTermsRequest) (*pb.AcceptTermsResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	current := tx.Policy().Terms.Current(tx.Now())
	switch {
	case current == nil:
		return nil, errTermsNotConfigured
	case req.Version == 0:
		return nil, entity.ErrFieldRequired.With("version")
	case req.Version != current.Number:
		return nil, errTermsChanged.With(current.Number)
	case user.LastConsent(tx, user.Terms).GetVersion() == req.Version:
		return &pb.AcceptTermsResponse{}, nil
	}
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	if err := user.RecordConsent(tx, user.Terms, req.Version, true); err != nil {
		return nil, err
	}
	tx.Emit(&pb.TermsAccepted{Version: req.Version})
	return &pb.AcceptTermsResponse{}, nil
}
