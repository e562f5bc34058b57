package record

// renameCases gives the test cases of a stored plan their current names.
func (p *Plan) renameCases() {
	for i, stored := range p.Cases {
		p.Cases[i] = stored.WithCurrentName()
		if build, ok := p.Builds[stored.Class]; ok {
			delete(p.Builds, stored.Class)
			p.Builds[p.Cases[i].Class] = build
		}
	}
}
