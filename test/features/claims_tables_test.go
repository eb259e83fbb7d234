package features_test

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/test/sim"
)

// scriptDirective matches the first line and the input of a script's directive.
var scriptDirective = regexp.MustCompile(`(?m)^([^#\s].*)\n((?:.+\n)*?)----\n(?:.+\n)*`)

// An expiringRow is a row with a TTL, and the server on which a feature has just written it.
type expiringRow struct {
	server   *sim.Server
	table    string
	key, val []byte
}

// collectExpiringRows runs the feature scripts, and returns one row of each table that declares a TTL.
func collectExpiringRows(t *testing.T) (rows []expiringRow) {
	reg, err := entity.New(feature.All...)
	if err != nil {
		t.Fatal(err)
	}
	wanted := tablesWithTTL()
	delete(wanted, "Log")                                 // The soak simulation covers this table.
	delete(wanted, "DeadLetter")                          // The host deletes these rows. See TestSweeper_DeletesExpiredDeadLetters.
	scripts, _ := filepath.Glob(featureDir + "*/*/*.txt") // The pattern is valid.
	for _, name := range scripts {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		s := sim.NewServer(reg)
		for _, directive := range scriptDirective.FindAllStringSubmatch(string(text), -1) {
			_, err := s.Do(directive[1], directive[2])
			err = cmp.Or(err, s.Rows().Scan(nil, nil, false, func(key, val []byte) bool {
				if table, _ := reg.TableOf(key); wanted[table] { // An unknown table is not wanted.
					if end, ok := sim.DeclaredExpiry(s.Policy(), table, key, val); ok && end.After(s.Now()) {
						rows = append(rows, expiringRow{s.Fork(), table, key, val})
						delete(wanted, table)
					}
				}
				return true
			}))
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
		}
	}
	if len(wanted) > 0 {
		t.Errorf("no feature script writes an expiring row to %v", slices.Sorted(maps.Keys(wanted)))
	}
	return rows
}

func tablesWithTTL() map[string]bool {
	tables := map[string]bool{}
	protoregistry.GlobalTypes.RangeMessages(func(m protoreflect.MessageType) bool {
		d := m.Descriptor()
		if table := proto.GetExtension(d.Options(), pb.E_Table).(*pb.Table); table.GetKeep()+table.GetAt() != "" && d.FullName().Parent() == "kith.v1" {
			tables[string(d.Name())] = true
		}
		return true
	})
	return tables
}

// check runs a copy of the row's server under the actual policy. It returns an error unless the row is deleted at the
// time that the promised policy specifies.
func (r expiringRow) check(t *testing.T, promised, actual policy.Policy) error {
	const sweepDelay = time.Hour + time.Minute
	s := r.server.Fork()
	s.SetPolicy(actual)
	if err := s.Sweep(entity.RefOfKey(r.key)); err != nil {
		t.Fatal(err)
	}
	existsAt := func(at time.Time) bool {
		if err := s.RunInUse(at); err != nil { // Erasing an account would delete the row early.
			t.Fatal(err)
		}
		_, ok, _ := s.Rows().Get(r.key) // In-memory reads never fail.
		return ok
	}
	switch end, _ := sim.DeclaredExpiry(&promised, r.table, r.key, r.val); {
	case !existsAt(end.Add(-time.Millisecond)) && r.table != "PushQueue": // A queue ends earlier if its pushes are never delivered.
		return fmt.Errorf("a row of %s was deleted before %s", r.table, end)
	case existsAt(end.Add(sweepDelay)):
		return fmt.Errorf("a row of %s still exists after %s", r.table, end)
	}
	return nil
}
