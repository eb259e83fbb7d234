package device

import "kith.example/actors/pb"

// A Message is a decrypted message, with its edits and reactions applied.
type Message struct {
	ID        string
	Seq       uint64
	Sender    string
	Content   *pb.Content
	Files     []string // refs
	Edited    bool
	Reactions map[string][]string // by user ID
	Read      bool                // in a secret chat, whether the recipient has read the message
}

// Messages returns all decrypted messages, oldest first.
func (c *Chat) Messages() (messages []Message) {
	for r := range c.rows(0, c.Head) {
		if r.Hidden || r.Payload == "" {
			continue
		}
		m := Message{ID: r.ID, Seq: r.Seq, Sender: r.By, Content: r.content(), Files: r.Files, Edited: r.Edit != nil, Reactions: map[string][]string{}}
		for _, reacted := range r.Reactions {
			if len(reacted.Emojis) > 0 {
				m.Reactions[reacted.By] = reacted.Emojis
			}
		}
		if s := c.Secret; s != nil {
			m.Read = r.By == c.device.user && r.Seq <= s.PeerRead || r.By != c.device.user && r.Seq <= s.Read
		}
		messages = append(messages, m)
	}
	return messages
}

// SeqOf returns the seq of a message's ID, or 0.
func (c *Chat) SeqOf(id string) uint64 { return c.entry(id).Seq }
