// Package pythontest tests the library in clients/python, as installed from its wheel.
package pythontest
