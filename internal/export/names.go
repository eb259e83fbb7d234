package export

import (
	"strings"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

const (
	// maxNames bounds the names in memory. 10,000 take about a megabyte. Then they are asked for again.
	maxNames = 10_000

	// namesPerBatch is the number of people whose names are requested at once. 50: even the smallest
	// query_asks of a policy allows it.
	namesPerBatch = 50
)

// loadNames learns the names of people as the person sees them.
func (w *writer) loadNames(ids ...string) error {
	if len(w.names) > maxNames {
		clear(w.names)
	}
	var unknown []string
	for _, id := range ids {
		if _, known := w.names[id]; !known && id != "" {
			w.names[id] = id // Whoever is gone is called by their id.
			unknown = append(unknown, id)
		}
	}
	for len(unknown) > 0 {
		some := unknown[:min(len(unknown), namesPerBatch)]
		unknown = unknown[len(some):]
		err := w.Source(func(v *entity.View) {
			found, _ := entity.Ask[*pb.GetPeopleResponse](v, &pb.GetPeopleRequest{UserIds: some}) // Without an answer they are called by their ids.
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

// nameOf returns the name that the person gave somebody, or what they call themselves.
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

// name returns the name of somebody whom meet has learned.
func (w *writer) name(id string) string {
	if id == "" {
		return w.say("Somebody")
	}
	if name := w.names[id]; name != "" {
		return name
	}
	return id
}

// loadTitle learns what the person's clients call a conversation.
func (w *writer) loadTitle(id uint64) error {
	if w.titles[id] != "" {
		return nil
	}
	title, peer := "", ""
	err := w.Source(func(v *entity.View) {
		dialog, _ := user.Dialogs.Get(v, pb.DialogKey{Conversation: id})
		if peer = dialog.GetPeer(); peer == "" {
			now, _ := entity.Ask[*pb.StateResponse](v, &pb.StateRequest{ConversationId: id}) // Refused if they never were a member.
			title, peer = now.GetInfo().GetName(), now.GetInfo().GetPageOf()
			if now.GetInfo().GetType() == pb.Conversation_THREAD {
				title = w.say("Comments on a post")
			} else if dialog == nil && now == nil {
				title, _, _ = describe(v, id) // If its chat is written, that reports damage.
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
		title = w.say("A chat that you have left")
	}
	w.titles[id] = title
	return err
}
