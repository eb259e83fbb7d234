package demo

import (
	"context"

	"kith.example/actors/pb"
)

// adultAge is the age that every person in the script declares.
func adultAge() *pb.DeclareAgeRequest {
	return &pb.DeclareAgeRequest{BirthDate: "1990-05-31", Country: "US"}
}

// meetRequirements declares a person's age and accepts the terms, if the tenant requires that before any other call.
func (t *Town) meetRequirements(ctx context.Context, p *resident) error {
	unmet := &pb.RequirementsResponse{}
	if err := t.callHTTP(ctx, p, "Devices.Requirements", &pb.RequirementsRequest{}, unmet); err != nil {
		return err
	}
	for _, requirement := range unmet.Requirements {
		var err error
		switch requirement {
		case pb.Requirement_DECLARE_AGE:
			err = t.callHTTP(ctx, p, "Ages.Declare", adultAge(), &pb.DeclareAgeResponse{})
		case pb.Requirement_ACCEPT_TERMS:
			err = t.acceptTerms(ctx, p)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (t *Town) acceptTerms(ctx context.Context, p *resident) error {
	terms := &pb.GetTermsResponse{}
	if err := t.callHTTP(ctx, p, "Terms.Get", &pb.GetTermsRequest{}, terms); err != nil {
		return err
	}
	return t.callHTTP(ctx, p, "Terms.Accept", &pb.AcceptTermsRequest{Version: terms.Version}, &pb.AcceptTermsResponse{})
}
