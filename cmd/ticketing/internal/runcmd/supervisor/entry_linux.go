package supervisor

import "os"

// guardErr is the reason why this process has failed as a guard.
var guardErr error

// init turns the program into the guard, the witness or the copier if run has started it as one. It doesn't wait for
// main, because the initializers of the server's packages would delay each job. After an error, the program
// continues, so that main prints it.
func init() {
	isGuard := len(os.Args) > 2 && os.Args[1] == GuardCommand
	if !isGuard {
		return
	}

	code, err := enter(os.Stderr, os.Args[2])
	if err == nil {
		os.Exit(code)
	}
	guardErr = err
}

// GuardError returns why this process has failed as a guard, or nil if it was not started as one. A guard that
// doesn't fail never reaches main.
func GuardError() error { return guardErr }
