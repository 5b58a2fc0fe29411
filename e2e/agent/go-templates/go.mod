module example.test/coffer/templates

go 1.27
