package operations

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"kith.example/actors/pb"
)

// untimed gives the reason why a method that returns a list is not timed.
var untimed = map[string][]string{
	"its list has one item for each item of the request, which is limited": {
		"Albums.Add", "Channels.Views", "Imports.Replies", "Keys.Claim", "Keys.Get", "Nearby.Recheck",
	},
	"the configuration or the source code fixes its list": {
		"Assistants.List", "Calls.Servers", "Consents.List", "Devices.Requirements", "Premium.Get", "Processors.List", "Push.Get",
		"SignIn.Methods", "Staff.Roles", "Terms.Get", "Translations.Capabilities",
	},
	"its list is limited to a few dozen items": {
		"Ads.List", "Agents.List", "Apps.List", "Assistants.Grants", "Bots.List", "Calls.ListIncoming", "Credentials.List", "Devices.SignOut",
		"Discovery.GetPage", "Groups.OwnRequests", "Guardians.List", "Interests.Get", "Live.List", "Live.Own", "Places.Own",
		"Sanctions.History", "Sanctions.List", "ServiceMessages.SecurityNotices",
	},
	"it returns the settings or the limited log of one user, app or item": {
		"Accessories.List", "Apps.Callbacks", "Apps.Get", "Apps.Usage", "Assistants.Receipt", "Audit.Mine", "Bots.Menu",
		"Calendars.List", "Friends.Rules", "Inline.List", "Payments.Saved", "Vault.Get",
	},
	"another program supplies its items: a language model or a bot": {
		"Assistants.Audit", "Assistants.OpenAnswers", "Assistants.Text", "Assistants.Usage", "Inline.Query",
	},
	"its items appear only hours after their reports": {"Encounters.List"},
	"each item needs an open connection":              {"Rooms.People"},
}

func TestFixtures_CoverEveryList(t *testing.T) {
	timed := map[string]bool{}
	for _, f := range fixtures {
		for _, op := range f.ops {
			method, _, _ := strings.Cut(op.name, " ")
			timed[method] = true
		}
	}
	lists := listMethods()
	excused := map[string]bool{}
	for _, methods := range untimed {
		for _, method := range methods {
			excused[method] = true
			if timed[method] || !slices.Contains(lists, method) {
				t.Errorf("%s is timed or returns no list; remove it from untimed", method)
			}
		}
	}
	for _, method := range lists {
		if !timed[method] && !excused[method] {
			t.Errorf("%s returns a list; time it in a fixture, or add it to untimed with a reason", method)
		}
	}
}

// listMethods returns the public methods whose replies have a repeated field or a cursor.
func listMethods() (names []string) {
	api := new(pb.Event).ProtoReflect().Descriptor().ParentFile().Package()
	protoregistry.GlobalFiles.RangeFilesByPackage(api, func(file protoreflect.FileDescriptor) bool {
		for i := range file.Services().Len() {
			service := file.Services().Get(i)
			for j := range service.Methods().Len() {
				m := service.Methods().Get(j)
				op := proto.GetExtension(m.Options(), pb.E_Op).(*pb.Op)
				if (!op.GetInternal() || op.GetAsTenant() != 0) && hasList(m.Output().Fields()) {
					names = append(names, string(service.Name()+"."+m.Name()))
				}
			}
		}
		return true
	})
	slices.Sort(names)
	return names
}

func hasList(fields protoreflect.FieldDescriptors) bool {
	for i := range fields.Len() {
		if f := fields.Get(i); f.Cardinality() == protoreflect.Repeated || f.Name() == "cursor" {
			return true
		}
	}
	return false
}

func TestFixtures_HaveUniqueTitles(t *testing.T) {
	seen := map[string]bool{}
	for _, f := range fixtures {
		for i, op := range f.ops {
			if seen[f.title(op)] || op.once && i < len(f.ops)-1 {
				t.Errorf("%s is a duplicate, or destroys its fixture before other operations", f.title(op))
			}
			seen[f.title(op)] = true
		}
	}
}

func TestOptions_SelectByTitle(t *testing.T) {
	got := Options{Only: regexp.MustCompile(`^members: Groups\.Join$`)}.selected()
	if len(got) != 1 || len(got[0].ops) != 1 || got[0].ops[0].name != "Groups.Join" {
		t.Errorf("selected() = %v, want one operation", got)
	}
}

func TestFixture_SizesStayWithinLimits(t *testing.T) {
	f := fixture{usual: 20, most: 500}
	for scale, want := range map[float64][2]int{0.001: {1, 10}, 1: {20, 200}, 4: {50, 500}} {
		if got := f.sizes(scale); got != want {
			t.Errorf("sizes(%v) = %v, want %v", scale, got, want)
		}
	}
}

func TestReport_ListsGapsFirst(t *testing.T) {
	timing := func(name string, needs Growth, growth time.Duration) Timing {
		return newTiming(name, needs, [2]int{1, 10}, [2]time.Duration{time.Millisecond, growth * time.Millisecond})
	}
	r := Report{Operations: []Timing{timing("page", Flat, 1), timing("export", Linear, 10), timing("sort", Linear, 20), timing("scan", Flat, 9)}}
	r.sort()
	for i, want := range []string{"scan", "sort", "export", "page"} {
		if got := r.Operations[i]; got.Name != want || got.Gap != (i < 2) {
			t.Errorf("operation %d is %+v, want %s, and gaps only for the first two", i, got, want)
		}
	}
}
