package trust

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// An Outcome implements one way to decide a case. Its functions run on the case, and may be nil.
type Outcome struct {
	Kinds     []pb.Case_Kind // the kinds of cases that it can decide
	ForTribes bool           // a tribe's moderators can choose it, not only staff
	KeepsOpen bool           // the case stays open for further decisions

	// Offered reports whether the outcome makes sense for this case.
	Offered func(entity.Viewer, *pb.Case) bool
	// NeedsApproval reports whether a second member of staff must approve the decision.
	NeedsApproval func(entity.Viewer, *pb.Case) bool
	// Validate checks the decision's fields, when it is made and again when it is approved.
	Validate func(*entity.Tx, *pb.Case, *pb.CaseDecision) error
	// Apply carries out the decision. It may modify the case, which is saved afterward.
	Apply func(*entity.Tx, *pb.Case, *pb.CaseDecision) error
}

// DefineOutcome registers the implementation of an outcome. List it in the Parts of the feature that owns it.
func DefineOutcome(name pb.CaseDecision_Outcome, o Outcome) entity.Part {
	return entity.Define(name.String(), o)
}

// OutcomeOf returns the implementation of an outcome. An unknown outcome has no Kinds.
func OutcomeOf(v entity.Viewer, name pb.CaseDecision_Outcome) Outcome {
	o, _ := entity.Defined[Outcome](v, name.String())
	return o
}
