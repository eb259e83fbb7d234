package entitytest

// This file has a constructor for each Act. The comments describe what the act does when it runs.

// Set sets a key's count to n.
func Set(key string, n int64) *Act { return &Act{What: &Act_Put{&Put{Key: key, N: n}}} }

// Drop deletes the count of a key.
func Drop(key string) *Act { return &Act{What: &Act_Delete{key}} }

// Add adds 1 to the count of a key and returns it.
func Add(key string) *Act { return &Act{What: &Act_Add{key}} }

// Get returns the count of a key.
func Get(key string) *Act { return &Act{What: &Act_Get{key}} }

// Scan returns the counts of the keys with a prefix, in order.
func Scan(prefix string) *Act { return &Act{What: &Act_Scan{prefix}} }

// Sum returns the sum of all counts.
func Sum() *Act { return &Act{What: &Act_Sum{true}} }

// Say emits a history event and returns its seq.
func Say(text string) *Act { return &Act{What: &Act_Say{text}} }

// Note emits a change about a Said and returns its seq.
func Note(seq uint64) *Act { return &Act{What: &Act_Note{seq}} }

// Signal sends a Pinged signal.
func Signal(text string) *Act { return &Act{What: &Act_Signal{text}} }

// Revise rewrites a Said.
func Revise(seq uint64, text string) *Act {
	return &Act{What: &Act_Rewrite{&Rewrite{Seq: seq, Text: text}}}
}

// ReviseAsNote rewrites a Said as a Noted, which is a bug.
func ReviseAsNote(seq uint64) *Act { return &Act{What: &Act_RewriteAsNote{seq}} }

// Quote returns the text of the Said at seq.
func Quote(seq uint64) *Act { return &Act{What: &Act_Quote{seq}} }

// To tells another counter of the tenant to run a program.
func To(counter uint64, acts ...*Act) *Act {
	return &Act{What: &Act_Tell{&Tell{CounterId: counter, Acts: acts}}}
}

// Panic panics with the given message.
func Panic(why string) *Act { return &Act{What: &Act_Panic{why}} }

// Refuse fails the call with an error code.
func Refuse(code uint32) *Act { return &Act{What: &Act_Refuse{code}} }

// Read reads n rows.
func Read(n uint32) *Act { return &Act{What: &Act_Read{n}} }

// Write writes n rows.
func Write(n uint32) *Act { return &Act{What: &Act_Write{n}} }

// Allow sets a user's read scope and author number.
func Allow(g *Grant) *Act { return &Act{What: &Act_Grant{g}} }

// Now returns the time of the Step in unix milliseconds.
func Now() *Act { return &Act{What: &Act_Now{true}} }

// Mutate modifies a cached row in place, which is a bug.
func Mutate(key string) *Act { return &Act{What: &Act_Mutate{key}} }

// Later schedules a program for a time in Unix milliseconds, replacing any timer with the same key.
func Later(key string, at int64, acts ...*Act) *Act {
	return &Act{What: &Act_Later{&LaterRun{Key: key, At: at, Acts: acts}}}
}

// Cancel cancels the timer of a key.
func Cancel(key string) *Act { return &Act{What: &Act_Cancel{key}} }

// Cut deletes the counts of all keys with a prefix, as a range.
func Cut(prefix string) *Act { return &Act{What: &Act_Cut{prefix}} }

// DropEvents deletes a range of the log.
func DropEvents(from, through uint64) *Act {
	return &Act{What: &Act_Drop{&Dropped{From: from, Through: through}}}
}

// GoOn runs a program in another Step of the same counter.
func GoOn(acts ...*Act) *Act { return &Act{What: &Act_GoOn{&Tell{Acts: acts}}} }

// MarkRow puts a row with a revision.
func MarkRow(key string) *Act { return &Act{What: &Act_Mark{key}} }

// Recall returns the visible revision of a Mark row.
func Recall(key string) *Act { return &Act{What: &Act_Recall{key}} }

// Ask returns the sum of another counter.
func Ask(counter uint64) *Act { return &Act{What: &Act_Ask{counter}} }

// AskMany returns the sums of other counters using AskAll, with 0 for an error.
func AskMany(counters ...uint64) *Act {
	return &Act{What: &Act_AskMany{&AskedMany{CounterIds: counters}}}
}

// Judge returns an external server's verdict on a word.
func Judge(word string) *Act { return &Act{What: &Act_Judge{word}} }

// Last emits the last event that ann receives.
func Last(text string) *Act { return &Act{What: &Act_Last{text}} }

// Whisper signals to ann only.
func Whisper(text string) *Act { return &Act{What: &Act_Whisper{text}} }

// Log returns the seqs of the log.
func Log() *Act { return &Act{What: &Act_Log{true}} }
