package oracle

import "testing"

// editedChat returns a conversation of two in which member 0 has sent a message at seq 1, and an edit that is
// acknowledged with seq 2 and delivered to the editor.
func editedChat() (c *Checker, original, edited []byte) {
	c = NewChecker(NewSigner(), Config{Members: 2, Senders: 2, InFlight: 1, HearOwn: true})
	original = make([]byte, MinTextBytes)
	n := c.Send(0, original, 0)
	c.Acked(0, n, 1)
	c.Delivered(0, 1, original)
	edited = c.Edit(0, n, 1, original, 0)
	c.EditAcked(1, 2)
	c.EditDelivered(0, 2, 1, edited)
	c.Delivered(1, 1, edited) // A member who was offline recovers the new text.
	return c, original, edited
}

func TestEdit_DetectsViolations(t *testing.T) {
	type delivery struct {
		seq, target uint64
		oldText     bool
	}
	for name, c := range map[string]struct {
		deliveries []delivery
		valid      bool
	}{
		"delivered once": {[]delivery{{2, 1, false}}, true},
		"lost":           {nil, false},
		"duplicated":     {[]delivery{{2, 1, false}, {2, 1, false}}, false},
		"old text":       {[]delivery{{2, 1, true}}, false},
		"other message":  {[]delivery{{2, 7, false}}, false},
		"other seq":      {[]delivery{{3, 1, false}}, false},
	} {
		checker, original, edited := editedChat()
		for _, d := range c.deliveries {
			text := edited
			if d.oldText {
				text = original
			}
			checker.EditDelivered(1, d.seq, d.target, text)
		}
		if err := checker.Finish().Err(); (err == nil) != c.valid || c.valid && checker.Outstanding() != 0 {
			t.Errorf("%s: %v, with %d outstanding", name, err, checker.Outstanding())
		}
	}
}

func TestEdit_HistoryMustHaveNewText(t *testing.T) {
	c, original, edited := editedChat()
	for valid, text := range map[bool][]byte{true: edited, false: original} {
		history := c.NewHistoryCheck(true)
		if err := history.Message(1, text); err != nil {
			t.Fatal(err)
		}
		if err := history.Finish(); (err == nil) != valid {
			t.Errorf("history with %q: %v", text, err)
		}
	}
}

func TestBackend_MessageMustReachEveryMember(t *testing.T) {
	for recipients, wantLost := range []uint64{2, 1, 0} {
		c := NewChecker(NewSigner(), Config{Members: 2, Senders: 2, InFlight: 1, HearOwn: true, Backend: true})
		text := make([]byte, MinTextBytes)
		c.Acked(c.Backend(), c.Send(c.Backend(), text, 0), 1)
		for to := range recipients {
			c.Delivered(to, 1, text)
		}
		if lost := c.Finish().Lost; lost != wantLost || c.Outstanding() != int64(wantLost) || !c.IsFromBackend(text) {
			t.Errorf("%d recipients: %d lost and %d outstanding, want %d", recipients, lost, c.Outstanding(), wantLost)
		}
	}
}
