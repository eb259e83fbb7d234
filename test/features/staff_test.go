package features_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/internal/legal"
)

func (s *server) tryGrant(id string, roles ...pb.StaffMember_Role) error {
	if _, err := s.Try(entity.KeyCaller(1, "shop", ""), "Staff.Grant", &pb.GrantStaffRolesRequest{UserId: id, Roles: roles}); err != nil {
		return errors.New(err.Reason)
	}
	return nil
}

func TestStaff_AlertIsPushedWithoutContent(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	if err := p.tryGrant("bob", pb.StaffMember_MODERATOR); err != nil {
		t.Fatal(err)
	}
	queue := func(id uint64, severe bool) {
		p.runAsServer("ann", &pb.UpdateStaffQueueRequest{New: &pb.QueuedCase{Id: id, Queue: pb.StaffMember_MODERATOR, Severe: severe}})
	}
	queue(1, false)
	p.want("an ordinary case")
	queue(2, true)
	p.want("a severe case", "|A case needs your attention")
	p.run("bob", "Push.SetSettings", "settings {off: true}")
	queue(3, true)
	p.want("notifications are off")
}

func TestStaff_SizeIsLimited(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for i := range 201 {
		if err := s.tryGrant(fmt.Sprint("staff", i), pb.StaffMember_SUPPORT); (fmt.Sprint(err) == "too_many_staff") != (i == 200) {
			t.Fatalf("adding member %d of at most 200: %v", i+1, err)
		}
	}
	if err := s.tryGrant("staff0", pb.StaffMember_ADMIN); err != nil {
		t.Errorf("changing an existing member: %v", err)
	}
}

func TestStaff_PrivacyTextDisclosesSingleStaff(t *testing.T) {
	t.Parallel()
	for _, single := range []bool{false, true} {
		p, _ := policy.Profile("standard") // The profile always exists.
		policy.KeyOf("single_staff").Set(&p, single)
		if got := strings.Contains(legal.DataInventory("ru", &p), "только один сотрудник"); got != single {
			t.Errorf("the text has the notice: %t, want %t", got, single)
		}
	}
}
