@echo off
rem Starts BlockDB's server on Windows: blockdb-server --help
rem
rem   JAVA_HOME           the JVM to use, 17 or newer; default: java on the PATH (BLOCKDB_JAVA_HOME overrides both)
rem   BLOCKDB_JAVA_OPTS   further JVM options, separated by spaces, such as -Xmx2g
setlocal EnableExtensions DisableDelayedExpansion
set _BLOCKDB_ARGUMENTS=%*
call "%~dp0..\lib\launch.cmd" blockdb-server
if errorlevel 1 exit /b 3
"%_java%" %_options% -XX:+ExitOnOutOfMemoryError %BLOCKDB_JAVA_OPTS% -jar "%_jar%"
exit /b %errorlevel%
