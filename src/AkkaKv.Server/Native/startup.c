// Runs in the native executable before the .NET runtime starts, and does what would be too late in C#.
#include <ctype.h>
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/resource.h>

#ifdef __x86_64__
#include <cpuid.h>
#endif

// ExitCode.BadConfiguration, after which a supervisor does not restart the server.
#define BAD_CONFIGURATION 2

extern char **environ;

static void refuse(const char *problem)
{
    fprintf(stderr, "%s\n", problem);
    exit(BAD_CONFIGURATION);
}

// The runtime would abort, and name neither the instructions nor a remedy.
static void require_instructions(void)
{
#ifdef __x86_64__
    unsigned a, b, basic = 0, extended = 0, d;
    __get_cpuid(1, &a, &b, &basic, &d);
    __get_cpuid(0x80000001, &a, &b, &extended, &d);
    __builtin_cpu_init();
    int has_vectors = __builtin_cpu_supports("avx2") && __builtin_cpu_supports("fma") && (basic & bit_F16C);
    int has_bits = __builtin_cpu_supports("bmi") && __builtin_cpu_supports("bmi2") && (basic & bit_MOVBE) && (extended & bit_LZCNT);
    if (!has_vectors || !has_bits)
    {
        refuse("This CPU lacks instructions of x86-64-v3 (AVX2, BMI2, FMA), which this build of akkakv needs. In a virtual machine, "
               "select the host's CPU type. Otherwise use the build for the .NET runtime: see \"Other builds\" in docs/install.md.");
    }
#endif
}

// The runtime would abort only at the first use, such as the hash of a script while the log is applied. These are the names that it tries.
static void require_openssl(void)
{
    static const char *const names[] = { "libssl.so.3", "libssl.so.1.1", "libssl.so.1.0.2", "libssl.so.1.0.0", "libssl.so.10" };
    if (getenv("DOTNET_OPENSSL_VERSION_OVERRIDE") != NULL)
        return;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
    {
        if (dlopen(names[i], RTLD_LAZY) != NULL)
            return;
    }

    refuse("akkakv needs OpenSSL, but libssl.so.3 cannot be loaded. Install the package libssl3, or openssl-libs.");
}

// The JIT's runtime does the same. A soft limit of 1024 is common, and leaves room for only some hundred clients.
static void raise_open_file_limit(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
        return;
    limit.rlim_cur = limit.rlim_max;
    setrlimit(RLIMIT_NOFILE, &limit);
}

// The JIT's runtime accepts DOTNET_GCHeapHardLimit=0x10000000, white space around the number, and the prefix COMPlus_. The native runtime
// silently ignores whatever is not only hexadecimal digits, so a server would run without its heap limit.
static void normalize_gc_variable(const char *variable)
{
    int is_legacy = strncmp(variable, "COMPlus_", 8) == 0;
    if (!is_legacy && strncmp(variable, "DOTNET_", 7) != 0)
        return;
    const char *setting = strchr(variable, '_') + 1;
    const char *equals = strchr(setting, '=');
    if (equals == NULL || strncasecmp(setting, "GC", 2) != 0)
        return;

    char name[128];
    snprintf(name, sizeof name, "DOTNET_%.*s", (int)(equals - setting), setting);
    const char *value = equals + 1;
    while (isspace((unsigned char)*value))
        value++;
    if (strncasecmp(value, "0x", 2) == 0)
        value += 2;
    size_t length = strlen(value);
    while (length > 0 && isspace((unsigned char)value[length - 1]))
        length--;

    if (strncasecmp(setting, "GCHeapHardLimit", 15) == 0 && strspn(value, "0123456789abcdefABCDEF") < length)
    {
        fprintf(stderr, "%s: ", variable);
        refuse("the value must be a hexadecimal number, such as 0x20000000 for 512 MiB.");
    }

    char *trimmed = strndup(value, length);
    setenv(name, trimmed, !is_legacy);
    free(trimmed);
}

__attribute__((constructor)) static void start(void)
{
    require_instructions();
    require_openssl();
    raise_open_file_limit();

    // By index, because a new variable may move the table.
    for (size_t i = 0; environ[i] != NULL; i++)
        normalize_gc_variable(environ[i]);
}
