package supervisor

// Options configures the supervisor.
type Options struct {
	// StateDir is the directory in which unclean container starts are counted. If it is empty, they are not counted.
	StateDir string
	// JSONLog selects JSON instead of text for the supervisor's log.
	JSONLog bool
}

// assignment holds the role of a process and the inputs for that role. The parent passes it in the environment.
type assignment struct {
	Role Role
	// Options and Overridden are set for the supervisor. Overridden holds the environment variables that its children
	// get instead of supervisorRuntime.
	Options    Options
	Overridden []string
	// State and MemoryLimit are set for a child. MemoryLimit is in bytes, and 0 if there is no limit.
	State       State
	MemoryLimit int64
}

// assigned is this process's assignment. It is set during initialization.
var assigned assignment

// Current returns the role of this process, and the supervisor's state at the time when the process was started. Both
// are zero in a process that is not supervised.
func Current() (Role, State) { return assigned.Role, assigned.State }

// MemoryBudget returns the memory that this process may use, in bytes. It returns 0 unless the process is the child of a
// supervisor that has a memory limit.
func MemoryBudget() int64 {
	if assigned.MemoryLimit == 0 {
		return 0
	}
	return assigned.MemoryLimit - reserve(assigned.MemoryLimit)
}
