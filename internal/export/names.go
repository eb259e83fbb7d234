package export

import (
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

const (
	// maxNames is the size at which the name cache is cleared. 10,000 names use about 1 MB.
	maxNames = 10_000

	// namesPerBatch is the number of users looked up per query. It fits within the lowest allowed
	// query_asks policy limit.
	namesPerBatch = 50
)

// loadNames caches the display names of the given users, as the exporting user sees them.
func (w *writer) loadNames(ids ...string) error {
	if len(w.names) > maxNames {
		clear(w.names)
	}
	var unknown []string
	for _, id := range ids {
		if _, known := w.names[id]; !known && id != "" {
			w.names[id] = id // Fallback for deleted users.
			unknown = append(unknown, id)
		}
	}
	for len(unknown) > 0 {
		some := unknown[:min(len(unknown), namesPerBatch)]
		unknown = unknown[len(some):]
		err := w.Source(func(v *entity.View) {
			found := entity.AskOptional[*pb.GetPeopleResponse](v, &pb.GetPeopleRequest{UserIds: some}) // On error, fall back to the IDs.
			for _, p := range found.GetPeople() {
				w.names[p.UserId] = nameOf(p)
			}
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// nameOf returns p's saved contact name or, without one, the profile name. It falls back to the user ID.
func nameOf(p *pb.PersonItem) string {
	first, last := p.FirstName, p.LastName
	if p.ContactName != nil {
		first, last = p.ContactName.FirstName, p.ContactName.LastName
	}
	if name := strings.TrimSpace(first + " " + last); name != "" {
		return name
	}
	return p.UserId
}

// name returns the display name cached by loadNames, or else the user ID.
func (w *writer) name(id string) string {
	if id == "" {
		return w.say("Unknown user")
	}
	if name := w.names[id]; name != "" {
		return name
	}
	return id
}

// loadTitle caches a conversation's title, as the user's clients show it.
func (w *writer) loadTitle(id uint64) error {
	if w.titles[id] != "" {
		return nil
	}
	title, peer := "", ""
	err := w.Source(func(v *entity.View) {
		dialog, _ := user.Dialogs.Get(v, pb.DialogKey{Conversation: id})
		peer = dialog.GetPeer()
		if peer == "" {
			now := entity.AskOptional[*pb.StateResponse](v, &pb.StateRequest{ConversationId: id}) // Fails if the user was never a member.
			title = now.GetInfo().GetName()
			peer = now.GetInfo().GetPageOf()
			if label := "title of " + strings.ToLower(now.GetInfo().GetType().String()); w.say(label) != label {
				title = w.say(label) // All conversations of this type have the same title.
			} else if dialog == nil && now == nil {
				title, _, _ = describe(v, id) // pager.about reports storage errors.
			}
		}
	})
	if err == nil {
		err = w.loadNames(peer)
	}
	if peer != "" {
		title = w.name(peer)
	}
	if title == "" {
		title = w.say("A chat you left")
	}
	w.titles[id] = title
	return err
}
