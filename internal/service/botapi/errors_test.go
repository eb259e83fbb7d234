package botapi

import (
	"slices"
	"testing"

	"kith.example/actors/entity"
	_ "kith.example/actors/feature" // Declares the native errors.
)

func TestErrors_TranslateExistingReasons(t *testing.T) {
	defined := entity.DefinedErrors()
	for reason := range errorsByReason {
		if !slices.ContainsFunc(defined, func(e *entity.Error) bool { return e.Reason == reason }) {
			t.Errorf("no native error has the reason %q", reason)
		}
	}
}
