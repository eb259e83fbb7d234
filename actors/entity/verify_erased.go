package entity

import (
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith/actors/pb"
)

// checkErased reports a row about a person who was erased, if its table says that it must be deleted
// then. Rows that are only kept for a time may be where nothing leads to them: they go by themselves.
func (w *verifier) checkErased(d protoreflect.MessageDescriptor, key Key, row proto.Message) {
	t := tableOf(d)
	if t.Erase != pb.Erase_DELETE || t.Life == pb.Table_FOR_A_TIME || w.ref == (Ref{}) || w.ref.Kind == pb.Kind_USER {
		return // What people know about others is theirs.
	}
	for _, p := range t.Key {
		switch n := partBytes(p, key); p {
		case pb.Table_USER:
			user, _ := key.TakeU64()
			w.checkErasedUser(d, Ref{w.ref.Tenant, pb.Kind_USER, user})
			return
		case pb.Table_MEMBER:
			if w.names == nil {
				w.names = w.view(w.ref)
			}
			if member, _ := key.TakeU32(); member != 0 && w.names.authorName(member) == "" && !w.hasPendingTells(w.ref) {
				w.problem("a row of the table %s is about member %d, who was erased", d.Name(), member)
			}
			return
		default:
			key = key[n:]
		}
	}
	if f, in := fieldIn(row.ProtoReflect(), t.Person); f != nil && f.Kind() == protoreflect.StringKind && in.Get(f).String() != "" {
		w.checkErasedUser(d, User(w.ref.Tenant, in.Get(f).String()))
	}
}

// checkErasedUser reports a row about a user, if they were erased.
func (w *verifier) checkErasedUser(d protoreflect.MessageDescriptor, user Ref) {
	erased, known := w.erased[user]
	if gone := w.reg.kinds[pb.Kind_USER].CheckErased; !known && gone != nil {
		erased = gone(w.view(user), nil) != nil
		w.erased[user] = erased
	}
	if erased && !w.hasPendingTells(user) && !w.hasPendingTells(w.ref) {
		w.problem("a row of the table %s is about user %d, who was erased", d.Name(), user.ID)
	}
}

// hasPendingTells reports whether an entity has sent tells that have not arrived. Then it may not know yet that
// somebody was erased, or may not have told others.
func (w *verifier) hasPendingTells(ref Ref) (sends bool) {
	prefix := append(systemPrefix(ref.Shard(), outbox.num), Key(nil).Entity(ref.key())...)
	err := w.rows.Scan(prefix, prefixEnd(prefix), false, func([]byte, []byte) bool {
		sends = true
		return false
	})
	if err != nil {
		w.err = err
	}
	return sends
}
