package storage

// statBirthTime reports no time, because a copy on macOS can keep the original's creation time.
func statBirthTime(int) (uint64, bool) { return 0, false }
