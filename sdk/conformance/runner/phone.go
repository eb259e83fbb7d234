package main

import (
	"cmp"
	"math/rand/v2"
	"strings"
	"sync"
	"time"
)

// The chats and the network of a scenario with `phone: true`.
const (
	phoneChats     = 200
	phoneDirects   = 150
	chatsPerUnread = 20 // The user has read the other chats.
	phoneRoundTrip = 150 * time.Millisecond
)

// The names and texts differ, because repeated ones would compress unrealistically well.
var (
	firstNames = strings.Fields("Amara Bruno Chen Daria Emeka Fatima Gustav Hana Ivan Julia Kenji Leila Mateo Nora Omar Priya Rafael")
	lastNames  = strings.Fields("Adeyemi Becker Costa Dubois Eriksen Fischer Garcia Haddad Ito Jones Kowalski Li Murphy Novak Okafor Patel Rossi Silva Tran")
	words      = strings.Fields(`about after airport almost are back birthday book bring bus call can coffee could dinner done early family
		find for Friday game garden going good great have home just keys kids know late leaving let lunch maybe meeting Monday morning movie
		need new office okay our park party photos please ready running school see send soon sorry station still sure team thanks the there
		think tickets time today tomorrow tonight train trip wait we weekend what when where will with work yes you`)
)

// phrase returns count words that depend only on n.
func phrase(n, count int) string {
	random := rand.New(rand.NewPCG(uint64(n), uint64(count)))
	list := make([]string, count)
	for i := range list {
		list[i] = words[random.IntN(len(words))]
	}
	return strings.Join(list, " ")
}

// sentence returns a message of 3 to 9 words, or about 35 bytes.
func sentence(n int) string { return phrase(n, 3+n%7) }

// addPhoneChats fills Ann's chat list, which already has one group. Each new chat has one message.
func (r *run) addPhoneChats() error {
	chats := make([]chatID, phoneChats-1)
	r.groups = chats[phoneDirects:]
	err := concurrently(len(chats), func(i int) (err error) {
		sender := r.vars["bob"].(string)
		if i < phoneDirects {
			sender = newUser("u")
			chats[i], err = r.addDirect(sender, firstNames[i%len(firstNames)], lastNames[i%len(lastNames)])
		} else {
			chats[i], err = r.server.startGroup(r.ctx, phrase(i, 2), sender, r.user)
		}
		if err != nil {
			return err
		}
		sent, err := r.post(arguments{Chat: chats[i], User: sender, Text: sentence(i)})
		if err != nil || i%chatsPerUnread == 0 {
			return err
		}
		return r.server.call(r.ctx, r.user, "Receipts.MarkRead", object{"conversation_id": chats[i], "seq": sent["seq"]}, nil)
	})
	if err != nil {
		return err
	}
	return eventually(r.ctx, func() error {
		listed, _, err := r.server.chats(r.ctx, r.user)
		return cmp.Or(err, match("chats", len(listed), phoneChats))
	})
}

func (r *run) addDirect(peer, firstName, lastName string) (chatID, error) {
	if err := r.server.call(r.ctx, peer, "Profiles.Change", object{"first_name": firstName, "last_name": lastName}, nil); err != nil {
		return 0, err
	}
	var direct struct {
		ID chatID `json:"conversation_id"`
	}
	err := r.server.call(r.ctx, peer, "Directs.Open", object{"user_id": r.user}, &direct)
	return direct.ID, err
}

// postToGroups spreads messages over the step's chat and other groups of a phone.
func (r *run) postToGroups(a arguments) (object, error) {
	groups := append([]chatID{a.Chat}, r.groups[:a.Groups-1]...)
	return nil, concurrently(a.Count, func(i int) error {
		_, err := r.post(arguments{Chat: groups[i%len(groups)], Text: sentence(phoneChats + i)})
		return err
	})
}

// concurrently runs task for 0 to count-1, and returns one of the errors.
func concurrently(count int, task func(i int) error) error {
	var workers sync.WaitGroup
	errs := make([]error, floodWorkers)
	for worker := range floodWorkers {
		workers.Go(func() {
			for i := worker; i < count && errs[worker] == nil; i += floodWorkers {
				errs[worker] = task(i)
			}
		})
	}
	workers.Wait()
	return cmp.Or(errs...)
}
