# Adapts Valkey's and Redis's test suites to AkkaKv. Settings for Redis's persistence and background work do not apply here, and must not
# affect what clients see. This file replies OK to the commands that change them, so that the tests continue and check the replies. It is
# sourced in the namespace of the suite's client.

set ::layout_settings {
    activedefrag active-defrag-* appendonly appendfsync aof-* auto-aof-* save rdb-* lazyfree-* hz dynamic-hz activerehashing repl-*
    sanitize-dump-payload key-load-delay
}
set ::layout_debug_commands {
    set-active-expire quicklist-packed-threshold reload loadaof dict-resizing set-disable-deny-scripts pause-cron listpack ziplist
}

proc concerns_layout {command subcommand name} {
    if {$command eq "debug"} { return [expr {$subcommand in $::layout_debug_commands}] }
    if {$command ne "config" || $subcommand ne "set"} { return 0 }
    foreach pattern $::layout_settings {
        if {[string match $pattern $name]} { return 1 }
    }
    return 0
}

set ::previous_command {}

rename __dispatch__ __original_dispatch__
proc __dispatch__ {id method args} {
    lassign [string tolower [list $method {*}[lrange $args 0 1]]] command subcommand name
    # A value becomes cold only after a checkpoint. Loops that fill a key do not wait for that.
    if {[info exists ::env(AKKAKV_TEST_COLD)] && $command ne $::previous_command} { after 2 }
    set ::previous_command $command
    if {$command eq "debug" && $subcommand eq "sleep"} { after [expr {int(1000 * $name)}] }
    if {"$command $subcommand" eq "debug sleep" || [concerns_layout $command $subcommand $name]} {
        set method echo
        set args OK
    }
    return [__original_dispatch__ $id $method {*}$args]
}
