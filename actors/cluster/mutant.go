package cluster

import (
	"os"

	"kith.example/actors/mutant"
)

// MutantEnv names the environment variable that selects a mutant of package raft in a real process. Only
// a build with -tags mutants reads it.
const MutantEnv = "TEST_KITH_MUTANT"

func selectedMutant() mutant.Switch {
	if !mutant.Enabled {
		return mutant.Switch{}
	}
	return mutant.Activate(mutant.ID(os.Getenv(MutantEnv)))
}
