package features_test

import (
	"errors"
	"flag"
	"fmt"
	"testing"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/feature"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/internal/claims/claimstest"
	"kith.example/test/sim"
)

var retentionDays = flag.Int("retention-days", 370, "how many days TestClaims_Retention simulates")

// The simulation checks every day that no row has outlived its retention period, and that none is gone early.
// Chatting writes only some tables, so the test also follows one row of every table with a TTL until it expires.
func TestClaims_Retention(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	rows := collectExpiringRows(t)
	claimstest.Prove(t, func(t *testing.T, profile, fault string) error {
		promised, _ := policy.Profile(profile)
		sim.EnableSocialFeatures(&promised) // The promises must also hold if the operator turns them on.
		soak := sim.Soak{Seed: *seed, Policy: promised, Promised: &promised, PerDay: 12, Daily: writeExpiringRows, StatsDays: []int{*retentionDays}}
		if fault != "" {
			if err := sim.Override(&soak.Policy, fault); err != nil {
				t.Fatal(err)
			}
		}
		for _, row := range rows {
			if err := row.check(t, promised, soak.Policy); err != nil {
				return err
			}
		}
		stats, _, err := soak.Run(feature.All...)
		if errors.Is(err, sim.ErrRetention) {
			return err
		} else if err != nil {
			t.Fatal(err)
		}
		t.Log("expired rows:", stats[0].Expired)
		for _, table := range []string{"Log", "StoredReply", "SecurityEntry", "Device", "BrowsingRecord", "AccessoryEntry"} {
			if stats[0].Expired[table] == 0 {
				t.Errorf("no row of %s expired, so the test proves nothing about it", table)
			}
		}
		return nil
	})
}

// writeExpiringRows adds to the logs that chatting does not write. It runs rarely, so that no size limit evicts a row.
func writeExpiringRows(day int, call func(user, method string, req proto.Message) proto.Message) {
	if day%60 != 1 {
		return
	}
	// A visitor returns after their device has expired, but before their account is erased for inactivity.
	const absentDays = 420
	for first := day - absentDays; first > 0; first -= absentDays {
		call(fmt.Sprint("visitor", first), "Devices.Connect", &pb.ConnectDeviceRequest{Os: "linux"})
	}
	user := fmt.Sprint("visitor", day)
	call(user, "Devices.Connect", &pb.ConnectDeviceRequest{Os: "linux"})
	call(user, "Accounts.SetIdleDays", &pb.SetIdleDaysRequest{Days: 730})
	call("ada", "Profiles.ClaimName", &pb.ClaimNameRequest{Username: fmt.Sprint("ada_", day)})
	call(user, "Browsing.Record", &pb.RecordBrowsingRequest{ConversationId: 7, Seq: 1})
	call(user, "Accessories.Pair", &pb.PairAccessoryRequest{Fingerprint: []byte("0123456789abcdef"), Name: "Badge"})
}
