// A member ends by raising the signal that stopped it, and gcc writes a profile only at exit().
void __gcov_dump(void);
int __real_raise(int number);

int __wrap_raise(int number) {
  __gcov_dump();
  return __real_raise(number);
}
