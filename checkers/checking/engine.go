package checking

// Engine names an algorithm that checks linearizability.
type Engine string

// The engines. AutoEngine is the fastest one that is exact for the history.
const (
	AutoEngine      Engine = "auto"
	UniqueEngine    Engine = "unique"
	VersionedEngine Engine = "versioned"
	CompactEngine   Engine = "compact"
	PorcupineEngine Engine = "porcupine"
)

// Engines returns the names of all engines.
func Engines() []Engine {
	return []Engine{AutoEngine, UniqueEngine, VersionedEngine, CompactEngine, PorcupineEngine}
}
