package loadtest

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"kith.example/actors/pb"
	"kith.example/loadtest/simclient"
)

func TestPhones_DetectsWrongPushes(t *testing.T) {
	for _, c := range []struct {
		provider pb.PushAddress_Provider
		push     notification
		want     string
	}{
		{pb.PushAddress_FCM, notification{"show", 7, 3}, "<nil>"},
		{pb.PushAddress_APNS, notification{"show", 7, 3}, "unknown token"},
		{pb.PushAddress_FCM, notification{"show", 8, 3}, "without being a member"},
		{pb.PushAddress_FCM, notification{"show", 7, 1}, "not another member's message"},
		{pb.PushAddress_FCM, notification{"show", 7, 4}, "not another member's message"},
		{pb.PushAddress_FCM, notification{"show", 7, 2}, "no push for seq 3"},
		{pb.PushAddress_FCM, notification{"retract", 7, 3}, "no push for seq 3"},
	} {
		ann, bob := &phoneMember{missed: 3}, &phoneMember{}
		ann.chat = &phoneChat{Conversation: &simclient.Conversation{}, senders: map[uint64]*phoneMember{1: ann, 2: bob, 3: bob}}
		l := &phonesLoad{phones: []*phoneUser{{phone: &phone{name: "ann"}, chats: map[string]*phoneMember{"c:7": ann}}}}
		ann.user = l.phones[0]
		err := cmp.Or(l.onPush(c.provider, pushAddress(0).Token, c.push), l.checkPushes())
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v through %v: got %v, want %q", c.push, c.provider, err, c.want)
		}
	}
}
