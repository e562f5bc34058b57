module racetier

go 1.26.0
