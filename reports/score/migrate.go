package score

// migrate fills in what the scores of earlier releases lack.
func (s *Score) migrate() {
	s.AttemptsUnlisted = s.Tested == nil // scores began to record both at once
}
